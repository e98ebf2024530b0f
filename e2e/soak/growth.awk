# Compares each measure's median in the first and in the last quarter of a run, and fails above 10 % of growth.
# Input, sorted by value: SECOND VALUE MEASURE. The variable duration has the run's seconds.
{
  measure = $0
  sub(/^[^ ]+ [^ ]+ /, "", measure)
  measures[measure]
  if ($1 <= duration / 4) first[measure, ++first_count[measure]] = $2
  if ($1 >= duration * 3 / 4) last[measure, ++last_count[measure]] = $2
  last_samples += $1 >= duration * 3 / 4
}

# A kind of object that did not exist has no sample, and so the median 0.
function median(values, measure, count) {
  return (values[measure, int((count + 1) / 2)] + values[measure, int(count / 2) + 1]) / 2
}

END {
  for (measure in measures) {
    before = median(first, measure, first_count[measure])
    after = median(last, measure, last_count[measure])
    grew = after > before * 1.1
    printf "%s: %d, then %d%s\n", measure, before, after, grew ? ", which is MORE THAN 10 % HIGHER" : ""
    if (grew) failed = 1
  }
  exit failed || !last_samples
}
