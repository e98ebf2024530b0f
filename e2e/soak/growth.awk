# Compares the first and the last quarter of a run, and fails if a measure's median and minimum have both grown by more than 10 %.
# Pools of threads and buffers come and go, which moves a median. A leak also raises the minimum.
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
    grew = after > before * 1.1 && last[measure, 1] > first[measure, 1] * 1.1
    printf "%s: %d (at least %d), then %d (at least %d)%s\n", measure, before, first[measure, 1], after, last[measure, 1],
      grew ? ", which is MORE THAN 10 % HIGHER" : ""
    if (grew) failed = 1
  }
  exit failed || !last_samples
}
