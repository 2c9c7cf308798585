//go:build component

package compat_test

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

// goAPI extracts the exported names under api/, with their types, from the compiler's export data.
// This also covers the wire protocol: struct tags hold the protobuf field names and numbers, and
// constants hold the enum numbers and gRPC method names.
func goAPI(t *testing.T, tr tree) names {
	found := names{}
	for _, p := range tr.goList(t, "-export", "./api/...") {
		open := func(string) (io.ReadCloser, error) { return os.Open(p.Export) }
		scope := must.Get(importer.ForCompiler(token.NewFileSet(), "gc", open).Import(p.ImportPath))(t).Scope()
		for _, name := range scope.Names() {
			if token.IsExported(name) {
				found.addObject(scope.Lookup(name))
			}
		}
	}
	return found
}

func (n names) addObject(object types.Object) {
	name := packageName(object.Pkg()) + "." + object.Name()
	switch object := object.(type) {
	case *types.Const:
		n.addf("%s %s = %s", name, typeString(object.Type()), object.Val().ExactString())
	case *types.TypeName:
		n.addType(name, object.Type())
	default:
		n.addf("%s %s", name, typeString(object.Type()))
	}
}

func (n names) addType(name string, typ types.Type) {
	receiver := types.Type(types.NewPointer(typ))
	switch underlying := typ.Underlying().(type) {
	case *types.Struct:
		n.addf("%s struct", name)
		for i := range underlying.NumFields() {
			if f := underlying.Field(i); f.Exported() {
				n.addf("%s.%s %s %s", name, f.Name(), typeString(f.Type()), underlying.Tag(i))
			}
		}
	case *types.Interface:
		n.addf("%s interface", name)
		receiver = typ
	default:
		n.addf("%s %s", name, typeString(underlying))
	}
	for method := range types.NewMethodSet(receiver).Methods() {
		// Promoted methods are covered by the embedded field.
		if m := method.Obj(); m.Exported() && len(method.Index()) == 1 {
			n.addf("%s.%s %s", name, m.Name(), typeString(m.Type()))
		}
	}
}

func packageName(p *types.Package) string { return strings.TrimPrefix(p.Path(), module+"api/") }

// typeString formats a type. It omits parameter names, which callers do not depend on.
func typeString(typ types.Type) string {
	signature, ok := typ.(*types.Signature)
	if !ok {
		return types.TypeString(typ, packageName)
	}
	list := func(tuple *types.Tuple) string {
		var parts []string
		for v := range tuple.Variables() {
			parts = append(parts, typeString(v.Type()))
		}
		return strings.Join(parts, ", ")
	}
	params := list(signature.Params())
	if signature.Variadic() {
		params += "..."
	}
	return fmt.Sprintf("func(%s) (%s)", params, list(signature.Results()))
}
