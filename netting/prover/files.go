package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
)

// save replaces the file atomically, so an interrupted command can be repeated.
func save(path string, content io.WriterTo) error {
	file, err := os.Create(path + ".partial")
	if err != nil {
		return err
	}
	out := bufio.NewWriter(file)
	_, err = content.WriteTo(out)
	if err := errors.Join(err, out.Flush(), file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}

func load(path string, content io.ReaderFrom) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := content.ReadFrom(file); err != nil {
		return fmt.Errorf("%s is damaged: %w", path, err)
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
