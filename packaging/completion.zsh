#compdef tandemqctl
# zsh completion for tandemqctl, which itself knows what may follow.
local -a found=(${(f)"$(tandemqctl completion -- "${(@)words[2,CURRENT]}" 2> /dev/null)"})
if (( $#found )); then
  compadd -S '' -- ${(M)found:#*=}
  compadd -- ${found:#*=}
else
  compset -P '--*='
  _files
fi
