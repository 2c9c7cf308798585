package escape

import "testing"

func TestTextEscapesOnce(t *testing.T) {
	const want = `é \n\x1b\u2028\ufffd`
	for _, text := range []string{"é \n\x1b\u2028\xff", want} {
		if got := Text(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
