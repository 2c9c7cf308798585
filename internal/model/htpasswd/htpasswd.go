// Package htpasswd reads password files and verifies passwords. It accepts only hashes whose cost is bounded.
// Errors name only line numbers, because a malformed line may be a password.
package htpasswd

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	hashes "github.com/tg123/go-htpasswd"
)

const (
	// maxSize limits a file, in bytes. A route scope that uses the file may hold a copy.
	maxSize = 64 << 10
	// maxPassword limits a password, in bytes, because the cost of some hashes grows with it. The program
	// htpasswd has the same limit.
	maxPassword = 256
)

// format is a kind of hash. If pattern has a group, that is the cost. At maxCost, a hash takes about a second.
type format struct {
	pattern          *regexp.Regexp
	parse            hashes.PasswdParser
	minCost, maxCost int
}

var formats = sync.OnceValue(func() []format {
	const digit, base64, salt = `[./0-9A-Za-z]`, `[+/0-9A-Za-z]`, `[!-#%-<>-~]`
	const roundsAndSalt = `(?:rounds=([1-9]\d*)\$)?` + salt + `{1,16}\$`
	whole := func(pattern string) *regexp.Regexp { return regexp.MustCompile(`^` + pattern + `$`) }
	return []format{
		{whole(`\$2[aby]\$(\d\d)\$` + digit + `{53}`), hashes.AcceptBcrypt, 4, 14},
		{whole(`\$5\$` + roundsAndSalt + digit + `{43}`), hashes.AcceptCryptSha, 1000, 1_000_000},
		{whole(`\$6\$` + roundsAndSalt + digit + `{86}`), hashes.AcceptCryptSha, 1000, 1_000_000},
		{pattern: whole(`\$(?:apr)?1\$[!-#%-~]{0,8}\$` + digit + `{22}`), parse: hashes.AcceptMd5},
		{pattern: whole(`\{SHA\}` + base64 + `{27}=`), parse: hashes.AcceptSha},
		{pattern: whole(`\{SSHA\}` + base64 + `{27,200}={0,2}`), parse: hashes.AcceptSsha},
	}
})

// Parse returns the hashes of a file by user name.
func Parse(file []byte) (map[string]string, error) { return parse(file, false) }

// ParseLenient is like [Parse], but skips the lines with which nginx admits nobody: those without a hash, and all but
// the first line of a user. The result may be empty.
func ParseLenient(file []byte) (map[string]string, error) { return parse(file, true) }

// possibleHash matches the texts that nginx may accept a password for: those with a scheme, and both kinds of DES.
var possibleHash = regexp.MustCompile(`^(?:[${]|[./0-9A-Za-z]{13}$|_[./0-9A-Za-z]{19}$)`)

func parse(file []byte, lenient bool) (map[string]string, error) {
	if len(file) > maxSize {
		return nil, fmt.Errorf("has %d bytes, but the limit is %d", len(file), maxSize)
	}
	if strings.HasPrefix(string(file), "\xff\xfe") || strings.HasPrefix(string(file), "\xfe\xff") {
		return nil, errors.New("is encoded as UTF-16; save it as UTF-8")
	}
	users, lines := map[string]string{}, map[string]int{}
	for i, line := range strings.Split(string(file), "\n") {
		line = strings.TrimSpace(strings.TrimPrefix(line, "\ufeff")) // joined files have several byte order marks
		if line == "" || line[0] == '#' {
			continue
		}
		user, rest, named := strings.Cut(line, ":")
		hash, _, _ := strings.Cut(rest, ":") // a comment may follow
		if lenient && (!named || lines[user] > 0) {
			continue
		}
		if lenient && !possibleHash.MatchString(hash) {
			lines[user] = i + 1 // a later line must not unlock the user
			continue
		}
		if err := check(user, hash); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		if first, repeated := lines[user]; repeated {
			return nil, fmt.Errorf("line %d: the user is already listed in line %d", i+1, first)
		}
		users[user], lines[user] = hash, i+1
	}
	if len(users) == 0 && !lenient {
		return nil, errors.New("lists no user")
	}
	return users, nil
}

func check(user, hash string) error {
	switch {
	case user == "" || hash == "":
		return errors.New("must have the form user:hash")
	case !utf8.ValidString(user) || strings.ContainsFunc(user, unicode.IsControl) || strings.TrimSpace(user) != user:
		return errors.New("the user name must be UTF-8, without control characters or trailing spaces")
	}
	_, err := parseHash(hash)
	return err
}

func parseHash(hash string) (hashes.EncodedPasswd, error) {
	for _, f := range formats() {
		groups := f.pattern.FindStringSubmatch(hash)
		if groups == nil {
			continue
		}
		if len(groups) > 1 && groups[1] != "" {
			if cost, err := strconv.Atoi(groups[1]); err != nil || cost < f.minCost || cost > f.maxCost {
				return nil, fmt.Errorf("the cost of the hash must be from %d to %d", f.minCost, f.maxCost)
			}
		}
		if parsed, err := f.parse(hash); err == nil { // the library's errors quote the hash
			return parsed, nil
		}
	}
	return nil, errors.New(`the password is not a complete bcrypt, MD5, SHA-1, SHA-256 or SHA-512 hash; create the line with "htpasswd -B"`)
}

// Verify reports whether a password has the given hash.
func Verify(hash, password string) bool {
	parsed, err := parseHash(hash)
	return err == nil && len(password) <= maxPassword && parsed.MatchesPassword(password)
}
