// Package spelling suggests corrections for misspelled words, based on edit distance.
package spelling

import "strings"

// Nearest returns the word closest to the input, preferring the earliest on a tie. A word qualifies if
// its edit distance is at most one plus a quarter of its length. ok is false if no word qualifies.
func Nearest(input string, words []string) (nearest string, ok bool) {
	best := 0
	for _, w := range words {
		d := Distance(input, w)
		if d > 1+len(w)/4 || d >= len(w) {
			continue
		}
		if !ok || d < best {
			nearest, best, ok = w, d, true
		}
	}
	return nearest, ok
}

// Distance returns the case-insensitive Levenshtein distance between a and b, in bytes. Only the first
// 128 bytes of each are compared.
func Distance(a, b string) int {
	const limit = 128
	a, b = strings.ToLower(a[:min(len(a), limit)]), strings.ToLower(b[:min(len(b), limit)])
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost++
			}
			diagonal = row[j+1]
			row[j+1] = min(cost, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
