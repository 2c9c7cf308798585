// Package loader reads manifests once for analysis, from files, directories, standard input or API
// server lists. Each document comes with its problems and their line numbers. The package uses the
// same decoder as the file source, but watches and stores nothing.
package loader

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source/crd"
	"aether.io/aether/internal/source/file/watch"
	"aether.io/aether/internal/source/manifest"
	"aether.io/aether/internal/source/standin"
	"aether.io/aether/internal/source/validate"
)

// Stdin is the file name that selects standard input.
const Stdin = "-"

// Reader loads manifests as documents for analysis.
type Reader struct {
	// Standalone makes Read keep what standalone mode would load: kustomize patches, and Helm templates
	// that hold a valid object.
	Standalone bool
	// Namespace replaces "default" for the manifests without a namespace.
	Namespace string

	decoder *manifest.Decoder
	stdin   io.Reader
}

// New returns a Reader. It returns [crd.ErrMissing] if the Gateway API CRDs cannot be found.
func New(stdin io.Reader) (*Reader, error) {
	v, err := crd.New()
	if err != nil {
		return nil, err
	}
	return &Reader{decoder: manifest.NewDecoder(v), stdin: stdin}, nil
}

// Read loads the named files, directories and Stdin. It searches directories recursively with the same
// name rules as standalone mode. A path that cannot be read is an error. Invalid content is reported
// in the returned documents.
func (r *Reader) Read(ctx context.Context, names []string) ([]analyze.Document, error) {
	var out []analyze.Document
	for _, name := range names {
		paths, err := Files(name)
		if err != nil {
			return nil, err
		}
		for _, p := range paths {
			docs, err := r.file(ctx, p)
			if err != nil {
				return nil, err
			}
			out = append(out, docs...)
		}
	}
	if r.Standalone {
		return out, nil
	}
	dateNewObjects(out)
	return skipPatches(out)
}

// Files returns name itself, or the manifest files under it in lexical order if it is a directory.
func Files(name string) ([]string, error) {
	if name == Stdin {
		return []string{name}, nil
	}
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []string{name}, nil
	}
	var out []string
	err = filepath.WalkDir(name, func(p string, d fs.DirEntry, err error) error {
		hidden := p != name && strings.HasPrefix(d.Name(), ".")
		switch {
		case err != nil:
			return err
		case hidden && d.IsDir():
			return filepath.SkipDir
		case hidden || d.IsDir():
		case slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(p))):
			out = append(out, p)
		}
		return nil
	})
	return out, err
}

func (r *Reader) file(ctx context.Context, name string) ([]analyze.Document, error) {
	in := r.stdin
	if name != Stdin {
		f, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in = f
	}
	data, err := io.ReadAll(io.LimitReader(in, watch.MaxFile+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	if len(data) > watch.MaxFile {
		return nil, fmt.Errorf("read %s: file exceeds the limit of %d bytes", name, watch.MaxFile)
	}
	absolute, err := filepath.Abs(name)
	if err != nil {
		return nil, err
	}
	docs, err := r.parse(ctx, name, data)
	served := r.Standalone && slices.ContainsFunc(docs, func(d analyze.Document) bool { return d.Object != nil })
	if name != Stdin && !served && manifest.IsTemplate(filepath.ToSlash(absolute), data, exists) {
		return []analyze.Document{unrendered(name, manifest.TemplateAdvice)}, nil
	}
	return docs, err
}

func exists(path string) bool {
	_, err := os.Stat(filepath.FromSlash(path))
	return err == nil
}

// parse returns the validated documents of a file.
func (r *Reader) parse(ctx context.Context, name string, data []byte) ([]analyze.Document, error) {
	parsed := manifest.ParseFile(filepath.ToSlash(name), data)
	if parsed.Skip != "" {
		return []analyze.Document{skipped(name, parsed.Skip)}, nil
	}
	docs, err := parsed.Documents, parsed.Err
	if errors.Is(err, manifest.ErrEmpty) {
		return nil, nil // an empty file has nothing to analyze
	}
	where := &lineIndex{text: data}
	if syntax, is := errors.AsType[*manifest.SyntaxError](err); is {
		return []analyze.Document{{
			File: name, Line: where.forSyntaxError(syntax),
			Problems: []analyze.LoadProblem{{Message: syntax.Err.Error(), Rejected: true}},
		}}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	out := make([]analyze.Document, 0, len(docs))
	for i := range docs {
		err := docs[i].DefaultNamespace(r.Namespace)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
		d := r.decode(ctx, &docs[i])
		if !r.Standalone { // standalone mode assigns its own creation times
			restoreAge(&d, docs[i].Raw)
		}
		d.File, d.Line = name, where.forDocument(docs[i].Number, docs[i].Item)
		out = append(out, d)
	}
	return out, nil
}

// skipped returns the document that stands for a file without manifests.
func skipped(file, why string) analyze.Document {
	return analyze.Document{File: file, Skipped: true, Problems: []analyze.LoadProblem{{Message: why, Ignored: true}}}
}

// unrendered is like skipped for a file from which a tool generates manifests.
func unrendered(file, why string) analyze.Document {
	d := skipped(file, why)
	d.Unrendered = true
	return d
}

// decode validates one document with the same rules as standalone mode.
func (r *Reader) decode(ctx context.Context, doc *manifest.Document) analyze.Document {
	d := analyze.Document{Key: doc.Key, Foreign: doc.Foreign}
	found := doc.Findings
	if doc.Key.Kind != "" {
		a := r.decoder.Decode(ctx, doc, nil)
		d.Object, found = a.Object, a.Findings
		if a.Object != nil {
			if why := validate.Problem(a.Object); why != "" {
				d.Object = nil
				found = append(found, manifest.Finding{Severity: manifest.Refused, Path: "data", Message: why})
			}
		}
		if kind, _ := routing.Describe(doc.Key.Kind); d.Object == nil && kind.SelectsPods() {
			d.StandIn, _, _ = standin.New(doc.Key, doc.Raw) // it encodes only values that it has decoded
		}
	} else {
		d.Workload, d.Pods = readPods(doc.Raw)
		readCallers(&d, doc.Raw)
	}
	for _, f := range found {
		d.Problems = append(d.Problems, analyze.LoadProblem{
			Path: f.Path, Message: f.Message, Unknown: f.Unknown, Experimental: f.Experimental, Pasted: f.Pasted, Empty: f.Empty,
			Rejected: f.Severity == manifest.Refused, Ignored: f.Severity == manifest.Ignored, UnsupportedKind: f.UnsupportedKind,
		})
	}
	return d
}
