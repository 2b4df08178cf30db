# bash completion for tandemqctl, which itself knows what may follow.
_tandemqctl() {
  local words typed found
  read -ra words <<< "${COMP_LINE:0:COMP_POINT}."  # The word that is typed may be empty.
  typed=${words[-1]%.}
  words[-1]=$typed
  COMPREPLY=()
  # Bash replaces only $2, which is the part of the word after its last '=' or ':'.
  while read -r found; do
    if [[ $found == "$typed"* ]]; then COMPREPLY+=("${found#"${typed%"${2-$typed}"}"}"); fi
  done < <(tandemqctl completion -- "${words[@]:1}" 2> /dev/null)
  if [[ ${COMPREPLY[0]-} == *= ]]; then compopt -o nospace; fi
}
complete -o default -F _tandemqctl tandemqctl
