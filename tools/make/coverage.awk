# Summarizes a Go coverage profile, whose lines are "file:range statements count".
# The variable access is a pattern for the files whose gaps are listed.
NR > 1 {
	file = substr($1, 1, index($1, ":") - 1)
	missed = $3 == 0 ? $2 : 0
	all += $2
	allMissed += missed
	if (file ~ access) {
		guards += $2
		guardsMissed += missed
		size[file] += $2
		gap[file] += missed
	}
}

END {
	printf "all code: %.1f%% of %d statements\n", 100 * (1 - allMissed / all), all
	printf "code that decides access: %.1f%% of %d statements\n", 100 * (1 - guardsMissed / guards), guards
	print "its files with the most statements that no test ran:"
	fflush()
	for (file in gap)
		printf "%5d of %4d  %s\n", gap[file], size[file], file | "sort -nr | sed -n 1,20p"
}
