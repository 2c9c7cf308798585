package check

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
)

// Indexes of the fields of a TBSCertificate.
const (
	partVersion = iota
	partSerial
	partAlgorithm
	partIssuer
	partValidity
	partSubject
	partKey
	partExtensions
)

// certCase describes a certificate that is unusual in one way.
type certCase struct {
	name    string
	key     crypto.Signer
	extra   []pkix.Extension     // added to the template's extensions
	usage   x509.KeyUsage        // 0 omits the key usage extension
	change  func(parts [][]byte) // edits the TBSCertificate fields; a field set to nil is omitted
	outer   func(parts [][]byte) // edits the outer fields: TBSCertificate, algorithm, signature
	wantErr string               // substring of the expected error; if empty, the result must match crypto/x509
}

func der(class, tag int, compound bool, content ...[]byte) []byte {
	out, err := asn1.Marshal(asn1.RawValue{Class: class, Tag: tag, IsCompound: compound, Bytes: []byte(joined(content))})
	if err != nil {
		panic(err)
	}
	return out
}

func joined(content [][]byte) string {
	var b strings.Builder
	for _, c := range content {
		b.Write(c)
	}
	return b.String()
}

func sequence(content ...[]byte) []byte {
	return der(asn1.ClassUniversal, asn1.TagSequence, true, content...)
}

func text(tag int, s string) []byte { return der(asn1.ClassUniversal, tag, false, []byte(s)) }

// name encodes a distinguished name with one common name.
func name(tag int, s string) []byte {
	cn := must.OrPanic(asn1.Marshal(asn1.ObjectIdentifier{2, 5, 4, 3}))
	return sequence(der(asn1.ClassUniversal, asn1.TagSet, true, sequence(cn, text(tag, s))))
}

func subject(tag int, s string) func([][]byte) {
	return func(parts [][]byte) { parts[partSubject], parts[partIssuer] = name(tag, s), name(tag, s) }
}

func validity(tag int, from, to string) func([][]byte) {
	return func(parts [][]byte) { parts[partValidity] = sequence(text(tag, from), text(tag, to)) }
}

func san(names ...[]byte) []pkix.Extension {
	return []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 17}, Value: sequence(names...)}}
}

func generalName(tag int, compound bool, content ...[]byte) []byte {
	return der(asn1.ClassContextSpecific, tag, compound, content...)
}

// parts splits a DER sequence into its elements.
func parts(sequence []byte) [][]byte {
	var whole asn1.RawValue
	if _, err := asn1.Unmarshal(sequence, &whole); err != nil {
		panic(err)
	}
	var out [][]byte
	for rest := whole.Bytes; len(rest) > 0; {
		var one asn1.RawValue
		next, err := asn1.Unmarshal(rest, &one)
		if err != nil {
			panic(err)
		}
		out, rest = append(out, one.FullBytes), next
	}
	return out
}

// pair returns the self-signed certificate and its key as PEM.
func (o certCase) pair() (cert, key []byte) {
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "odd"}, KeyUsage: o.usage, ExtraExtensions: o.extra,
		NotBefore: time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC),
	}
	if o.extra == nil {
		template.DNSNames = []string{"odd.example"}
	}
	whole := parts(must.OrPanic(x509.CreateCertificate(rand.Reader, template, template, o.key.Public(), o.key)))
	if o.change != nil {
		signed := parts(whole[0])
		o.change(signed)
		whole[0] = sequence(signed...)
	}
	if o.outer != nil {
		o.outer(whole)
	}
	pkcs8 := must.OrPanic(x509.MarshalPKCS8PrivateKey(o.key))
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: sequence(whole...)}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8})
}

// certCases returns certificates on which X.509 parsers may disagree.
func certCases() []certCase {
	p256 := must.OrPanic(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	rsa2048 := must.OrPanic(rsa.GenerateKey(rand.Reader, 2048))
	_, ed, _ := ed25519.GenerateKey(rand.Reader)
	usage := pkix.Extension{Id: oidKeyUsage, Critical: true, Value: must.OrPanic(asn1.Marshal(asn1.BitString{}))}
	unknown := asn1.ObjectIdentifier{1, 3, 6, 1, 4, 1, 99999, 1}
	withNull := sequence(must.OrPanic(asn1.Marshal(asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, 2})), []byte{asn1.TagNull, 0})
	null := func(at int) func([][]byte) { return func(parts [][]byte) { parts[at] = withNull } }
	list := []certCase{
		{name: "an ordinary certificate"},
		{name: "RSA", key: rsa2048},
		{name: "Ed25519", key: ed},
		{name: "version 1", change: func(p [][]byte) { p[partVersion], p[partExtensions] = nil, nil }},
		{name: "version 1, with extensions", change: func(p [][]byte) { p[partVersion] = nil }, wantErr: "version 1"},
		{name: "version 2, with extensions", change: func(p [][]byte) {
			p[partVersion] = der(asn1.ClassContextSpecific, 0, true, []byte{asn1.TagInteger, 1, 1})
		}, wantErr: "version 2"},
		{name: "version 3, without extensions", change: func(p [][]byte) { p[partExtensions] = nil }},
		{name: "version 1, with a unique identifier", change: func(p [][]byte) {
			p[partVersion], p[partExtensions] = nil, der(asn1.ClassContextSpecific, 1, false, []byte{0, 1})
		}, wantErr: "unique identifiers"},
		{name: "version 2, with a unique identifier", change: func(p [][]byte) {
			p[partVersion] = der(asn1.ClassContextSpecific, 0, true, []byte{asn1.TagInteger, 1, 1})
			p[partExtensions] = der(asn1.ClassContextSpecific, 1, false, []byte{0, 1})
		}},
		{name: "serial number zero", change: func(p [][]byte) { p[partSerial] = []byte{asn1.TagInteger, 1, 0} }},
		{name: "negative serial number", change: func(p [][]byte) { p[partSerial] = []byte{asn1.TagInteger, 1, 0x80} }},
		{name: "serial number of 30 bytes", change: func(p [][]byte) {
			p[partSerial] = text(asn1.TagInteger, strings.Repeat("\x11", 30))
		}},
		{name: "times without seconds", change: validity(asn1.TagUTCTime, "2001010000Z", "4001010000Z"), wantErr: "time"},
		{name: "times with a zone", change: validity(asn1.TagUTCTime, "200101000000+0100", "400101000000+0100")},
		{name: "generalized times", change: validity(asn1.TagGeneralizedTime, "20200101000000Z", "20400101000000Z")},
		{name: "generalized times with a zone", change: validity(asn1.TagGeneralizedTime, "20200101000000+0100", "20400101000000+0100"), wantErr: "time"},
		{name: "generalized times with fractions", change: validity(asn1.TagGeneralizedTime, "20200101000000.5Z", "20400101000000.5Z")},
		{name: "notAfter before notBefore", change: validity(asn1.TagUTCTime, "400101000000Z", "200101000000Z")},
		{name: "the year 9999", change: validity(asn1.TagGeneralizedTime, "20200101000000Z", "99991231235959Z")},
		{name: "the year 0", change: validity(asn1.TagGeneralizedTime, "00000101000000Z", "20400101000000Z")},
		{name: "no subject", change: func(p [][]byte) { p[partSubject] = sequence() }},
		{name: "neither subject nor issuer", change: func(p [][]byte) { p[partSubject], p[partIssuer] = sequence(), sequence() }},
		{name: "an empty set in the subject", change: func(p [][]byte) { p[partSubject] = sequence(der(asn1.ClassUniversal, asn1.TagSet, true)) }, wantErr: "component of the name is empty"},
		{name: "a subject with NUL", change: subject(asn1.TagUTF8String, "a\x00b")},
		{name: "a subject with invalid UTF-8", change: subject(asn1.TagUTF8String, "\xff\xfe")},
		{name: "a subject with a surrogate in UTF-8", change: subject(asn1.TagUTF8String, "\xed\xa0\x80")},
		{name: "a subject with a noncharacter", change: subject(asn1.TagUTF8String, "\xef\xbf\xbe"), wantErr: "noncharacter"},
		{name: "a subject with a noncharacter, beyond the first plane", change: subject(asn1.TagUTF8String, "a\U0001ffffb"), wantErr: "noncharacter"},
		{name: "a subject with the noncharacter U+FDD0", change: subject(asn1.TagUTF8String, "\ufdd0"), wantErr: "noncharacter"},
		{name: "a subject with a replacement character", change: subject(asn1.TagUTF8String, "\ufffd")},
		{name: "an issuer with a noncharacter", change: func(p [][]byte) { p[partIssuer] = name(asn1.TagUTF8String, "\uffff") }, wantErr: "noncharacter"},
		{name: "a printable subject", change: subject(asn1.TagPrintableString, "Odd & co * (1)")},
		{name: "a printable subject with @", change: subject(asn1.TagPrintableString, "a@b")},
		{name: "a subject in T.61", change: subject(asn1.TagT61String, "\xe9\xff")},
		{name: "a subject in IA5", change: subject(asn1.TagIA5String, "a@b")},
		{name: "a subject of digits", change: subject(asn1.TagNumericString, "1 2")},
		{name: "a subject in UCS-2", change: subject(asn1.TagBMPString, "\x00a\x00b")},
		{name: "a subject in UCS-2 of odd length", change: subject(asn1.TagBMPString, "\x00a\x00")},
		{name: "a subject in UCS-2 with half a surrogate", change: subject(asn1.TagBMPString, "\xd8\x00\x00a")},
		{name: "a subject in UCS-2 with a surrogate pair", change: subject(asn1.TagBMPString, "\xd8\x00\xdc\x00")},
		{name: "a subject in UCS-2 with a noncharacter", change: subject(asn1.TagBMPString, "\xff\xfe")},
		{name: "a subject in UCS-4", change: subject(28, "\x00\x00\x00a")},
		{name: "a visible subject", change: subject(26, "a")},
		{name: "an empty common name", change: subject(asn1.TagUTF8String, ""), wantErr: "common name"},
		{name: "an empty common name of the issuer", change: func(p [][]byte) { p[partIssuer] = name(asn1.TagUTF8String, "") }},
		{name: "a very long common name", change: subject(asn1.TagUTF8String, strings.Repeat("a", 5000))},
		{name: "an ECDSA key for agreement", usage: x509.KeyUsageKeyAgreement, wantErr: "digitalSignature"},
		{name: "an ECDSA key for certificates", usage: x509.KeyUsageCertSign, wantErr: "digitalSignature"},
		{name: "an ECDSA key with empty key usage", extra: []pkix.Extension{usage}, wantErr: "digitalSignature"},
		{name: "an ECDSA key for signatures", usage: x509.KeyUsageDigitalSignature},
		{name: "an RSA key for encipherment", key: rsa2048, usage: x509.KeyUsageKeyEncipherment},
		{name: "an RSA key for certificates", key: rsa2048, usage: x509.KeyUsageCertSign},
		{name: "an Ed25519 key for certificates", key: ed, usage: x509.KeyUsageCertSign},
		{name: "no alternative name", extra: []pkix.Extension{}},
		{name: "an empty SAN list", extra: san()},
		{name: "an empty alternative name", extra: san(generalName(2, false))},
		{name: "an alternative name with NUL", extra: san(generalName(2, false, []byte("a\x00b.example")))},
		{name: "an alternative name with a space", extra: san(generalName(2, false, []byte("a b")))},
		{name: "an alternative name that is not ASCII", extra: san(generalName(2, false, []byte("\xe9.example")))},
		{name: "an alternative name of 300 characters", extra: san(generalName(2, false, []byte(strings.Repeat("a.", 150)+"b")))},
		{name: "wildcards in odd places", extra: san(generalName(2, false, []byte("*")), generalName(2, false, []byte("a.*.b")), generalName(2, false, []byte("*.*")))},
		{name: "an address of five bytes", extra: san(generalName(7, false, []byte{1, 2, 3, 4, 5}))},
		{name: "an address", extra: san(generalName(7, false, []byte{127, 0, 0, 1}))},
		{name: "a URI", extra: san(generalName(6, false, []byte("spiffe://a/b")))},
		{name: "an invalid URI", extra: san(generalName(6, false, []byte(":::")))},
		{name: "a mail address", extra: san(generalName(1, false, []byte("a@b")))},
		{name: "an otherName", extra: san(generalName(0, true, must.OrPanic(asn1.Marshal(unknown)), der(asn1.ClassContextSpecific, 0, true, text(asn1.TagUTF8String, "x"))))},
		{name: "an otherName without a value", extra: san(generalName(0, true, must.OrPanic(asn1.Marshal(unknown))))},
		{name: "a directory name", extra: san(generalName(4, true, name(asn1.TagUTF8String, "x")))},
		{name: "a registeredID", extra: san(generalName(8, false, []byte{42, 3}))},
		{name: "an X.400 address", extra: san(generalName(3, true))},
		{name: "an unknown SAN type", extra: san(generalName(9, false, []byte("x")))},
		{name: "an unknown extension", extra: []pkix.Extension{{Id: unknown, Value: []byte{}}}},
		{name: "an unknown critical extension", extra: []pkix.Extension{{Id: unknown, Critical: true, Value: []byte("x")}}},
		{name: "OCSP Must-Staple", extra: []pkix.Extension{{Id: oidFeature, Value: sequence([]byte{asn1.TagInteger, 1, 5})}}, wantErr: "OCSP"},
		{name: "another required TLS feature", extra: []pkix.Extension{{Id: oidFeature, Value: sequence([]byte{asn1.TagInteger, 1, 17})}}},
		{name: "garbage as extended usage", extra: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 37}, Value: []byte("garbage")}}},
		{name: "garbage as policies", extra: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 32}, Value: []byte("garbage")}}},
		{name: "garbage as authority information access", extra: []pkix.Extension{{Id: asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 1, 1}, Value: []byte("garbage")}}},
		{name: "garbage as policy constraints", extra: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 36}, Value: []byte("garbage")}}},
		{name: "garbage as alternative names of the issuer", extra: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 18}, Value: []byte("garbage")}}},
		{name: "garbage as Netscape's type", extra: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 16, 840, 1, 113730, 1, 1}, Value: []byte("garbage")}}},
		{name: "a path length on a non-CA certificate", extra: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 19}, Value: sequence([]byte{asn1.TagInteger, 1, 3})}}},
		{name: "a signature with a part of a byte", outer: func(p [][]byte) { p[2] = der(asn1.ClassUniversal, asn1.TagBitString, false, []byte{3, 0xf8}) }},
		{name: "no signature", outer: func(p [][]byte) { p[2] = der(asn1.ClassUniversal, asn1.TagBitString, false, []byte{0}) }},
		{name: "unexpected algorithm parameters", change: null(partAlgorithm), outer: null(1)},
		{
			name: "an unknown algorithm", change: func(p [][]byte) { p[partAlgorithm] = sequence(must.OrPanic(asn1.Marshal(unknown))) },
			outer: func(p [][]byte) { p[1] = sequence(must.OrPanic(asn1.Marshal(unknown))) },
		},
	}
	for i := range list {
		if list[i].key == nil {
			list[i].key = p256
		}
	}
	return list
}

func TestCertificatesUnsupportedByBoringSSLAreRejected(t *testing.T) {
	for _, o := range certCases() {
		chain, key := o.pair()
		block, _ := pem.Decode(chain)
		_, parseErr := x509.ParseCertificate(block.Bytes)
		_, _, err := KeyPair(chain, key)
		switch {
		case o.wantErr == "" && (parseErr == nil) != (err == nil):
			t.Errorf("%s: crypto/x509 error = %v, KeyPair error = %v", o.name, parseErr, err)
		case o.wantErr != "" && parseErr != nil:
			t.Errorf("%s: crypto/x509 cannot parse the certificate: %v", o.name, parseErr)
		case o.wantErr != "" && (err == nil || !strings.Contains(err.Error(), o.wantErr)):
			t.Errorf("%s: got %v, want %q", o.name, err, o.wantErr)
		}
	}
}

func FuzzAuthorities(f *testing.F) {
	for _, o := range certCases() {
		cert, key := o.pair()
		f.Add(cert)
		f.Add(append(cert, key...))
		f.Add(append(cert, cert...))
	}
	f.Fuzz(func(t *testing.T, bundle []byte) {
		out, err := CABundle(bundle)
		if err != nil {
			return
		}
		again, err := CABundle(out)
		if err != nil || !bytes.Equal(again, out) {
			t.Errorf("re-encoding is not idempotent: %v", err)
		}
	})
}
