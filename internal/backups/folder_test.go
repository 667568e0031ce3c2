package backups

import (
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/s3test"
)

func TestFolder(t *testing.T) {
	folderLifeCycle(t, t.TempDir())
	folderLifeCycle(t, s3test.Start(t).Location("shop/archive"))
}

func folderLifeCycle(t *testing.T, location string) {
	ctx := t.Context()
	f, err := OpenFolder(location)
	check(t, err)
	defer f.Close()
	want := func(folder string, wantFiles []Object, wantFolders ...string) {
		t.Helper()
		files, folders, err := f.List(ctx, folder)
		if err != nil || !slices.Equal(files, wantFiles) || !slices.Equal(folders, wantFolders) {
			t.Errorf("%s has in %q: %v and %q, %v", location, folder, files, folders, err)
		}
	}
	want("a", nil)
	check(t, f.Create("a"))
	files := []Object{{"a/b/1", 5}, {"a/b/2", 5}}
	for _, o := range slices.Backward(files) {
		check(t, f.Put(ctx, o.Key, []byte(o.Key)))
	}
	want("", nil, "a")
	want("a", nil, "a/b")
	want("a/b", files)
	for length, want := range map[int64]string{3: "a/b", 99: "a/b/2"} {
		if got, err := f.Read(ctx, files[1], length); err != nil || string(got) != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
	// Pruning tries to remove folders that may still have files.
	_ = f.Remove(ctx, "a/b")
	for range 2 {
		check(t, f.Remove(ctx, files[0].Key))
	}
	want("a/b", files[1:])
	if _, err := f.Read(ctx, files[0], 1); ReadFailure(err) == nil {
		t.Errorf("a file that is gone: %v", err)
	}
}
