# shellcheck shell=bash disable=SC2154 # common.sh sets the variables
# Counts the operator's requests in the API server's audit log. Needs steps.sh.

audit_log=$run/log/audit.log

# A position in the log, for the functions below.
audit_mark() { stat --format %s "$audit_log"; }

# requests_since MARK: prints "SECOND VERB RESOURCE[/SUBRESOURCE] NAME STATUS" for each request. Each page of a list is a request.
requests_since() {
  tail -c "+$(($1 + 1))" "$audit_log" | awk '
    function text(json, key) {
      return match(json, "\"" key "\":\"[^\"]+") ? substr(json, RSTART + length(key) + 4, RLENGTH - length(key) - 4) : "-"
    }
    /[}]$/ {
      object = match($0, /"objectRef":[{][^}]*/) ? substr($0, RSTART, RLENGTH) : ""
      status = match($0, /"code":[0-9]+/) ? substr($0, RSTART + 7, RLENGTH - 7) : "-"
      resource = text(object, "resource") "/" text(object, "subresource")
      sub(/\/-$/, "", resource)
      split(text($0, "stageTimestamp"), time, /[TZ:]/)
      second = time[2] * 3600 + time[3] * 60 + time[4]
      if (second + midnights * 86400 < last - 43200) midnights++
      last = second + midnights * 86400
      printf "%.3f %s %s %s %s\n", last, text($0, "verb"), resource, text(object, "name"), status
    }'
}

# writes_since MARK: without the renewals of the operator's Lease, whose number depends only on the time.
writes_since() { requests_since "$1" | awk '$2 !~ /^(get|list|watch)$/ && $3 != "leases"'; }

# at_most BUDGET WHAT: counts the requests on standard input. Beyond the budget, it fails and names the most frequent ones.
at_most() {
  local kinds count
  kinds=$(awk '{ print $2, $3 }' | sort | uniq -c | sort -rn)
  count=$(awk '{ sum += $1 } END { print sum + 0 }' <<<"$kinds")
  figure "$2: $count (budget $1)"
  [ "$count" -le "$1" ] || fail "$2: $count is more than $1:"$'\n'"$(head -12 <<<"$kinds")"
}
