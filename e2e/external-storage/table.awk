# Of the suite's JUnit report: how the tests of each part have ended, and why tests were skipped.
/<testcase / {
  part = ""
  if (!match($0, /External Storage .*Testpattern: [^]]*\]( \[[^]]*\])* /)) next
  part = substr($0, RSTART + RLENGTH)
  sub(/ .*/, "", part)
  if (!/status="skipped"/) count(/status="passed"/ ? "passed" : "failed")
}

# One without a reason was not in focus.
part != "" && match($0, /<skipped message="skipped - [^"]*/) {
  count("skipped")
  why = substr($0, RSTART + 28, RLENGTH - 28)
  gsub(/&#34;/, "", why)
  gsub(/&#39;/, "'", why)
  reasons[why]++
}

function count(end) {
  parts[part] = 1
  ends[part, end]++
}

END {
  print "| part | passed | failed | skipped |"
  for (part in parts) printf "| %s | %d | %d | %d |\n", part, ends[part, "passed"], ends[part, "failed"], ends[part, "skipped"] | "sort"
  close("sort")
  for (why in reasons) printf "skipped %d: %s\n", reasons[why], why | "sort -k2nr"
}
