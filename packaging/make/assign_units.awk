# Assigns sources to compile units. Reads one path per line, and prints UNIT:PATH for each, such as
# src/net.2:src/net/hub.cpp. sources.mk explains and sets test_groups, own_units and sanitized.
#
# In the release build, a unit holds about 20 sources of one directory. A hash of its path picks the
# unit of a source, so adding a file rebuilds only one unit. Every 26th file adds a unit, which
# redistributes the directory. The sanitizer builds are rarely incremental, so they have one unit
# per directory.

BEGIN {
  for (i = 32; i < 127; ++i) char_code[sprintf("%c", i)] = i
  # A group of test directories is named after its first member.
  for (i = split(test_groups, groups); i > 0; --i)
    for (j = split(groups[i], members, "+"); j > 0; --j) group_of[members[j]] = members[1]
}

{
  depth = split($0, parts, "/")
  directory = depth > 2 && /^(src|tests)/ ? parts[1] "/" parts[2] : parts[1]
  if (index(" " own_units " ", " " directory "/" parts[3] " ")) directory = directory "/" parts[3]
  if (/_test.cpp$/ || (/^tests/ && !/^tests.(sim|bench)/)) {
    sub(".*/", "", directory)
    directory = "tests/" (directory in group_of ? group_of[directory] : directory) "_test"
  } else if (sanitized == "") {
    ++source_count[directory]
  }
  directories[NR] = directory
  paths[NR] = $0
  for (i = 1; i <= length($0); ++i) hash[NR] = (hash[NR] * 31 + char_code[substr($0, i, 1)]) % 65521
}

END {
  for (i = 1; i <= NR; ++i) {
    unit_count = int(1 + source_count[directories[i]] / 26)
    print directories[i] "." (1 + hash[i] % unit_count) ":" paths[i]
  }
}
