package main

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"runtime"
	"strings"
)

// publicCalls reads the exported functions and methods from the sources of the module, as package.Name or Type.Name.
func publicCalls() ([]string, error) {
	_, self, _, _ := runtime.Caller(0)
	calls := []string{"go"}
	err := filepath.WalkDir(filepath.Join(self, "../../.."), func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || !entry.IsDir():
			return err
		case entry.Name() == "internal":
			return filepath.SkipDir
		}
		found, err := callsOfPackage(path)
		calls = append(calls, found...)
		return err
	})
	return calls, err
}

func callsOfPackage(directory string) (calls []string, _ error) {
	paths, err := filepath.Glob(filepath.Join(directory, "*.go"))
	if err != nil {
		return nil, err
	}
	positions := token.NewFileSet()
	var files []*ast.File
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	public, err := doc.NewFromFiles(positions, files, directory)
	if err != nil {
		return nil, err
	}
	add := func(owner string, functions []*doc.Func) {
		for _, function := range functions {
			calls = append(calls, owner+"."+function.Name)
		}
	}
	add(public.Name, public.Funcs)
	for _, each := range public.Types {
		add(public.Name, each.Funcs)
		add(each.Name, each.Methods)
	}
	return calls, nil
}
