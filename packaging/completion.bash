# SPDX-License-Identifier: Apache-2.0
# Commands, their flags as gneiss itself tells them, and files.
_gneiss() {
  local word=${COMP_WORDS[COMP_CWORD]} command=run candidate tools tool
  tools=$(gneiss-tools 2>&1 | sed -n 's/.* one of\(.*\)/\1 /p')
  if [[ $COMP_CWORD -gt 1 && $tools == *" ${COMP_WORDS[1]} "* ]]; then
    tool=("${COMP_WORDS[1]}")
    # Some have commands, with options of their own: gneiss storage format --config
    if [[ $COMP_CWORD -gt 2 && ${COMP_WORDS[2]} == [a-z]* ]]; then tool+=("${COMP_WORDS[2]}"); fi
    mapfile -t COMPREPLY < <(compgen -W "$(gneiss "${tool[@]}" --help 2>&1 |
      sed -n 's/^\(--[a-z][a-zA-Z.-]*\).*/\1/p; s/^  \([a-z][a-z-]*\)  .*/\1/p')" -- "$word")
    return
  fi
  for candidate in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case $candidate in run | container | check-config | health | snapshot | flush | repair | set-aside | export-metadata) command=$candidate ;; esac
  done
  case $word in
    --*=*) ;;
    -*)
      compopt -o nospace
      mapfile -t COMPREPLY < <(compgen -W \
        "$(gneiss help "$command" 2>/dev/null | sed -n 's/^  \(--[a-z_]*=\{0,1\}\).*/\1/p')" -- "$word")
      return
      ;;
    *)
      if ((COMP_CWORD == 1)); then
        mapfile -t COMPREPLY < <(compgen -W "run container check-config health snapshot flush repair set-aside export-metadata help version $tools" -- "$word")
      fi
      ;;
  esac
}
complete -o default -F _gneiss gneiss
