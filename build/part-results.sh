# shellcheck shell=bash disable=SC2034,SC2154 # run-parts shares these variables
# The results of the parts, for build/run-parts. They are trailers of commits:
#   Release-Start: VERSION COMMIT        only a pass on COMMIT or later counts for this version
#   Tested: PART COMMIT MEMBER SECONDS   the member passed on COMMIT; without MEMBER, all members did
#   Failed: PART COMMIT MEMBER SECONDS
#   Cause: PART COMMIT MEMBER TEXT       explains that failure; the member must pass on this commit or later
#   Retest: PART...                      these parts must pass on this commit or later
#   Retest: WRONG=PART                   corrects a name in an earlier commit

page=docs/reference/tested.md
page_heading='## Long tests and scenarios'
# Trailers that the next `./check record` commits.
new_results=$(git rev-parse --git-common-dir 2>/dev/null || true)/kurve-part-results

# Each commit's trailers, the oldest first, after a line "commit: HASH". Git's own parser would drop a trailer that is
# beside prose or in a squashed message, and with it a failure.
committed_trailers() {
  local keys='Release-Start|Tested|Failed|Cause|Retest'
  git log --reverse --topo-order --extended-regexp --grep "^ *($keys): " --format='commit: %H%n%w(0,1,1)%B' |
    sed -nE "/^commit: /p; s/^ +(($keys): )/\1/p"
}

# retest PART|WRONG=PART COMMIT
retest() {
  local part=${1#*=} wrong=${1%%=*}/ at=$2
  if [[ $1 == *=* ]]; then
    at=${unknown_parts[$wrong]:-$2}
    unknown_parts[$wrong]=
  fi
  required[$part/]+=" $at"
  [[ " ${names[*]} " == *" $part "* ]] || unknown_parts[$part/]=$at
}

# Reads such lines. The keys of passes and required are PART/MEMBER, or PART/ for all members.
load_results() {
  local key first second third rest at='' name words recorded_failures=()
  declare -gA passes=() required=() seconds_of=() causes=() ancestry=() unknown_parts=()
  start=''
  version=$(build/version)
  while read -r key first second third rest; do
    [[ $key == commit: || $key == Retest: || $second =~ ^[0-9a-f]{7,40}$ ]] || continue
    case $key in
      commit:) at=$first ;;
      Release-Start:) [ "$first" != "$version" ] || start=$second unknown_parts=() ;;
      Tested:)
        passes[$first/$third]="$second ${passes[$first/$third]:-}"
        [[ ! $rest =~ ^[0-9]+$ ]] || seconds_of[$third]=$rest
        ;;
      Failed:) recorded_failures+=("$first $second $third") ;;
      Cause:)
        [[ -n $rest && $rest != TEXT ]] || continue
        causes["$first ${second:0:7} $third"]=$at
        required[$first/$third]+=" $at"
        ;;
      Retest:)
        IFS=', ' read -ra words <<<"$first $second $third $rest"
        for name in "${words[@]}"; do retest "$name" "$at"; done
        ;;
    esac
  done
  [ -z "$start" ] || contains HEAD "$start" || start=
  unexplained=()
  for rest in "${recorded_failures[@]}"; do
    read -r first second third <<<"$rest"
    [ -n "${causes["$first ${second:0:7} $third"]:-}" ] || unexplained+=("$rest")
  done
}

# contains COMMIT ANCESTOR: false if this clone lacks one of them.
contains() {
  if [ -z "${ancestry[$1/$2]:-}" ]; then
    if git merge-base --is-ancestor --end-of-options "$2" "$1" 2>/dev/null; then ancestry[$1/$2]=yes; else ancestry[$1/$2]=no; fi
  fi
  [ "${ancestry[$1/$2]}" = yes ]
}

# find_pass PART MEMBER: sets pass to the last recorded commit whose pass counts, or fails.
find_pass() {
  local needed
  [ -n "$start" ] || return 1
  for pass in ${passes[$1/$2]:-} ${passes[$1/]:-}; do
    for needed in "$start" ${required[$1/]:-} ${required[$1/$2]:-}; do contains "$pass" "$needed" || continue 2; done
    ! contains HEAD "$pass" || return 0
  done
  return 1
}

# examine PART: sets
#   failed      the members with a failure that no commit explains
#   left        the other members without a pass that counts
#   passed_on   the oldest commit of the passes that count
#   never       to yes if a member has never passed, for any release
examine() {
  local member failure
  failed=() left=() passed_on='' never=''
  for failure in "${unexplained[@]}"; do
    [[ $failure != "$1 "* || " ${failed[*]} " == *" ${failure##* } "* ]] || failed+=("${failure##* }")
  done
  for member in ${members_of[$1]}; do
    [ -n "${passes[$1/$member]:-}${passes[$1/]:-}" ] || never=yes
    if [[ " ${failed[*]} " == *" $member "* ]]; then
      continue
    elif ! find_pass "$1" "$member"; then
      left+=("$member")
    elif [ -z "$passed_on" ] || contains "$passed_on" "$pass"; then
      passed_on=$pass
    fi
  done
}

has_passed() { [ $((${#failed[@]} + ${#left[@]})) = 0 ]; }

# changes REVISION...: the commits that do more than record results.
changes() { git log --no-merges --format='  %h %s' --abbrev=10 "$@" -- . ":!$page"; }

# Reads lines "COUNT COMMIT PART...", where COUNT is the number of commits since COMMIT.
print_later_commits() {
  local commit parts later=HEAD
  while read -r _ commit parts; do
    changes "$commit..$later"
    echo "the commits above came after the pass on $commit of: $parts"
    later=$commit
  done < <(sort --numeric-sort)
}

# Succeeds if every part has passed for this release, and every failure has a cause.
status() {
  local name state later commit good=0 problems=()
  local -A parts_on=()
  load_results < <(committed_trailers)
  printf '%-22s %-11s %-14s %s\n' PART PASSED-ON LATER-COMMITS RESULT
  for name in "${names[@]}"; do
    examine "$name"
    commit=- later=-
    if has_passed; then
      state=passed commit=$passed_on later=$(changes "$passed_on..HEAD" | wc -l) good=$((good + 1))
      [ "$later" = 0 ] || parts_on[$commit]+=" $name"
    elif [ ${#failed[@]} != 0 ]; then
      state="failed: ${failed[*]}"
    elif [ -n "$passed_on" ]; then
      state="still to run: ${left[*]}"
    elif [ -n "$never" ]; then
      state="never passed"
    else
      state="still to run"
    fi
    printf '%-22s %-11s %-14s %s\n' "$name" "$commit" "$later" "$state"
  done
  if [ ${#parts_on[@]} != 0 ]; then
    printf '\nCommits since each pass, the newest first:\n'
    for commit in "${!parts_on[@]}"; do echo "$(git rev-list --count "$commit..HEAD") $commit${parts_on[$commit]}"; done | print_later_commits
  fi
  if [ ${#unexplained[@]} != 0 ]; then
    printf '\nFailures without a cause. Complete these trailers in the commits that fix them:\n'
    printf '  Cause: %s TEXT\n' "${unexplained[@]}" | uniq
  fi
  echo
  for name in "${!unknown_parts[@]}"; do
    commit=${unknown_parts[$name]}
    [ -z "$commit" ] || problems+=("commit ${commit:0:10} asks to retest '${name%/}', which is no part — commit the trailer 'Retest: ${name%/}=PART'")
  done
  [ "$(git rev-parse --is-shallow-repository)" = false ] || problems+=("this clone lacks part of the results — run git fetch --unshallow")
  if grep -qs ^Failed: "$new_results"; then
    problems+=("a failure is not committed — run ./check record")
  elif [ -s "$new_results" ]; then
    say "some passes are not committed, and do not count yet — run ./check record"
  elif [ "$(updated_page)" != "$(<$page)" ]; then
    say "$page is out of date — run ./check record"
  fi
  for name in "${problems[@]}"; do say "$name"; done
  if [ -n "$start" ]; then
    echo "$good of ${#names[@]} parts have passed for $version, on $start or later"
  else
    echo "version $version has no starting commit in this history — add the trailer 'Release-Start: $version COMMIT' to a commit"
  fi
  [ $good = ${#names[@]} ] && [ $((${#unexplained[@]} + ${#problems[@]})) = 0 ]
}

# list_item LABEL NAME...
list_item() {
  [ $# != 1 ] || return 0
  printf -- '- **%s:** %s.\n' "$1" "$(printf "\`%s\`, " "${@:2}" | sed 's/, $//')" | fold --spaces --width 150 | sed 's/ $//; 2,$s/^/  /'
}

page_section() {
  local name passed=() failing=() waiting=()
  for name in "${names[@]}"; do
    examine "$name"
    if has_passed; then passed+=("$name"); elif [ ${#failed[@]} != 0 ]; then failing+=("$name"); else waiting+=("$name"); fi
  done
  echo "For Kurve $version, **${#passed[@]} of the ${#names[@]} [parts](../internals/testing.md#parts) outside CI have passed**${start:+ on commit $start or later}."
  echo "\`./check record\` writes this section, and \`./check status\` shows the commit of each pass."
  echo
  list_item Passed "${passed[@]}"
  list_item Failed "${failing[@]}"
  list_item "Still to run" "${waiting[@]}"
}

updated_page() {
  SECTION=$(page_section) awk -v heading="$page_heading" '
    /^## / { replaced = 0 }
    !replaced { print }
    $0 == heading { replaced = 1; print "\n" ENVIRON["SECTION"] "\n" }' $page
}

# Commits the new results, and the page that shows them. Other changes stay as they are.
record() {
  local parts results text subject="Update the list of the parts that have passed"
  [ -z "$(git status --porcelain -- $page)" ] || refuse "$page has uncommitted changes — commit them, and run ./check record"
  grep -qxF "$page_heading" $page || refuse "$page lacks the heading '$page_heading' — restore it"
  touch "$new_results"
  results=$(<"$new_results")
  load_results < <(committed_trailers && echo "$results")
  text=$(updated_page)
  echo "$text" >$page
  mapfile -t parts < <(awk 'NF && !seen[$2]++ { print $2 }' <<<"$results")
  case ${#parts[@]} in
    0) ! git diff --quiet -- $page || return 0 ;;
    1) subject="Record the results of the part ${parts[0]}" ;;
    *) subject="Record the results of ${#parts[@]} parts" ;;
  esac
  if ! printf '%s\n\n%s\n' "$subject" "$results" | git commit --quiet --allow-empty --only --file - -- $page; then
    git checkout --quiet HEAD -- $page
    refuse "the results could not be committed — correct the error above, and run ./check record"
  fi
  # A part that runs in another worktree may have added results.
  [ -z "$results" ] || sed -i "1,$(wc -l <<<"$results")d" "$new_results"
  say "committed: $(git log -1 --format='%h %s')"
}
