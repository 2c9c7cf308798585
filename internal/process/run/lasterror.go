package run

// LastError remembers the last error of a retried operation, so that a repeated error is logged only once.
// The zero value means no error.
type LastError struct{ text string }

// Changed records the result of an attempt and reports whether its text differs from the previous
// result's.
func (f *LastError) Changed(err error) bool {
	text := ""
	if err != nil {
		text = err.Error()
	}
	before := f.text
	f.text = text
	return text != before
}
