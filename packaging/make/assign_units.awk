# Assigns sources to compile units. Reads units.txt, and then one path per line. Prints UNIT:PATH
# for each, such as hot/broker:src/server/net/hub.cpp, in the order of units.txt.
#
# The sources in the variable `edited` move to UNIT.edited, so that the next edit compiles only
# these. If `unity` is 0, each source is a unit of its own.

NR == FNR {
  if (/^#/ || NF == 0) next
  for (i = 2; i <= NF; ++i) {
    order[++count] = $i
    unit_of[$i] = $1
  }
  next
}

{
  prefix = $0
  while (prefix != "" && !(prefix in unit_of)) prefix = substr(prefix, 1, length(prefix) - 1)
  if (prefix == "") next  # sources.mk reports the source.
  name = unit_of[prefix]
  if (/_test.cpp$/) sub(".*/", "test/", name)
  if (unity == 0) sub("/.*", "/" substr($0, 1, length($0) - length(".cpp")), name)
  else if (index(" " edited " ", " " $0 " ")) name = name ".edited"
  members[prefix] = members[prefix] name ":" $0 "\n"
}

END {
  for (i = 1; i <= count; ++i) printf "%s", members[order[i]]
}
