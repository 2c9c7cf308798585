package htpasswd_test

import (
	"strings"
	"testing"

	"aether.io/aether/internal/model/htpasswd"
)

// hashes has the password "example", by the command that hashed it.
var hashes = map[string]string{
	"htpasswd":            "$apr1$eJzmqm5F$lUzqj.p4rqzLevvyvq25J0",
	"htpasswd -B":         "$2y$05$JoVvtrLZFALfy/1URQT3qe7Z0N.REyBaUVBEQ3MXUr3x6CsVzLnuu",
	"htpasswd -2":         "$5$OQZSVLAaKTHTODbz$nN1Op6FAKVQl1rqDMbxwQmAfotfN4Qzjd3lb7qtZ.s9",
	"htpasswd -5":         "$6$FXBO3p37QD2agdSQ$RSS05isS0Zv4ENXbvWj5U2JF4f.mGtRodPSjOAcNVlQ63CUU3qKaCP8/CWLROAqVadsmMxGxeQcbTcCLCjy3v/",
	"htpasswd -5 -r 2000": "$6$rounds=2000$EO2OUkWOQ3UdSV7y$uJ0pastNy1.IWRzomzSMZK7q9nEneLDBq4coSEkuV/1G/QvIW2MDztztvPhr66OSvc5BFliUej8Ko70kmiMd4/",
	"htpasswd -5 -r 5000": "$6$rounds=5000$/7YniOGED.4hW7/l$5le8qb4B5G9PXMj138zPNxG0oPSAu2tRtYSQr0EHIojuuG0bPRCBPyEY2hXpNRa3lYv0xgGbsnGaNa6VVc0Kd/",
	"htpasswd -s":         "{SHA}w0mcJylzCn+AfvuGdqkty2+KP48=",
	"openssl passwd -1":   "$1$ZIG.4NcK$XhdEGCKAQQh2PDtnrCSwa1",
}

func TestHashes(t *testing.T) {
	for command, hash := range hashes {
		users, err := htpasswd.Parse([]byte("\ufeffann:" + hash + "\r\n# staff\r\n\r\n bob:" + hash + ":a comment"))
		if err != nil || len(users) != 2 || users["ann"] != hash || users["bob"] != hash {
			t.Errorf("%s: got %q, %v", command, users, err)
		}
		for _, password := range []string{"example", "", "Example", hash} {
			if got := htpasswd.Verify(hash, password); got != (password == "example") {
				t.Errorf("%s: the password %q is right: %t", command, password, got)
			}
		}
	}
}

func TestInvalidFiles(t *testing.T) {
	hash := hashes["htpasswd"]
	for name, c := range map[string]struct{ text, want string }{
		"only comments":        {"# hunter2\n", "lists no user"},
		"a bare password":      {"\nhunter2", "line 2: must have the form"},
		"a plaintext password": {"ann:hunter2", "htpasswd -B"},
		"a short hash":         {"ann:$2y$05$hunter2", "not a complete"},
		"a high cost":          {"ann:" + strings.Replace(hashes["htpasswd -B"], "05", "31", 1), "from 4 to 14"},
		"many rounds":          {"ann:" + strings.Replace(hashes["htpasswd -5 -r 2000"], "2000", "99999999999999999999", 1), "from 1000 to 1000000"},
		"rounds as the salt":   {"ann:$5$rounds=999999999$" + strings.Repeat("a", 43), "not a complete"},
		"no user":              {":" + hash, "must have the form"},
		"a control character":  {"hunter2\x00:" + hash, "control characters"},
		"a repeated user":      {"hunter2:" + hash + "\nhunter2:" + hash, "line 2: the user is already listed in line 1"},
		"UTF-16":               {"\xff\xfea\x00", "UTF-16"},
		"too large":            {strings.Repeat("hunter2", 10_000), "the limit is 65536"},
	} {
		if _, err := htpasswd.Parse([]byte(c.text)); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want %q and none of the input", name, err, c.want)
		}
	}
}

func TestLenientParsingSkipsOnlyLinesThatAdmitNobody(t *testing.T) {
	first, second := hashes["htpasswd -B"], hashes["htpasswd -5 -r 2000"]
	lines := []string{"ann:", "ann:" + first, "bob", "bob:" + first, "bob:" + second, "cy:!" + first, "di:hunter2"}
	users, err := htpasswd.ParseLenient([]byte(strings.Join(lines, "\n")))
	if err != nil || len(users) != 1 || users["bob"] != first {
		t.Errorf("got %v, %v; want only the first hash of bob", users, err)
	}
	for _, hash := range []string{"{PLAIN}hunter2", "abcdefghijklm", "$y$a$b$c"} {
		if _, err := htpasswd.ParseLenient([]byte("ann:" + hash)); err == nil {
			t.Errorf("%s is skipped, although nginx may accept it", hash)
		}
	}
}

func FuzzFile(f *testing.F) {
	for _, hash := range hashes {
		f.Add([]byte("ann:" + hash))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		users, _ := htpasswd.Parse(file)
		for _, hash := range users {
			if htpasswd.Verify(hash, "another password") {
				t.Errorf("%q accepts a wrong password", hash)
			}
		}
	})
}
