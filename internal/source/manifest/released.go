package manifest

// ignoreErrors turns the errors of a document into notices, and drops its warnings. The released version ignores
// alpha routes, so an invalid one must not change the exit code of a command.
func ignoreErrors(findings []Finding) (notices []Finding) {
	for _, f := range findings {
		if f.Severity == Refused {
			notices = append(notices, Finding{Severity: Ignored, Path: f.Path, Message: f.Message + " (the document is ignored)"})
		}
	}
	return notices
}
