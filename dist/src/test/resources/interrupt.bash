# Tests load this file through BASH_ENV. The script under test gets SIGTERM right after a subshell of depth
# $INTERRUPT_DEPTH has started a background job below $INTERRUPT_FUNCTION. That shell then stalls, as on a busy machine.
unset BASH_ENV
latest_job=''

interrupt_after_start() {
  [ "${!:-}" != "$latest_job" ] || return 0
  latest_job=$!
  [[ " ${FUNCNAME[*]} " = *" $INTERRUPT_FUNCTION "* ]] || return 0
  [ "$BASH_SUBSHELL" = "$INTERRUPT_DEPTH" ] || return 0
  INTERRUPT_DEPTH=''
  kill $$
  sleep 0.5
}

set -o functrace
trap interrupt_after_start DEBUG
