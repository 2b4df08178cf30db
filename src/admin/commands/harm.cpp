#include "admin/commands/harm.hpp"

#include "base/text.hpp"

namespace tandemq {

Result<void> check_confirmed(const std::vector<std::string>& harm, const Json& arguments) {
  if (harm.empty() || arguments.value("force", false) || arguments.value("dry_run", false))
    return {};
  return failure(fmt::format("Nothing was changed. {} {}", join(harm, " "), kForceAdvice),
                 Error::Cause::needs_force);
}

tl::unexpected<Error> harmful_edits(const std::vector<std::string>& harm) {
  return failure("{} To go ahead, run 'tandemqctl config reload --force'.", join(harm, " "));
}

std::string harm_line(std::string_view sentence) {
  return std::string(kHarmPrefix).append(sentence);
}

}  // namespace tandemq
