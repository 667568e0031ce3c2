package kinds_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/recipes/kinds"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

// likeInOrder lets a user like articles, a second apart.
func likeInOrder(t *testing.T, w *actorstest.World, user string, articles ...string) {
	t.Helper()
	for _, article := range articles {
		call(t, w, kinds.Like, kinds.FavoriteKey(user, article), &pb.Empty{})
		w.Advance(time.Second)
	}
}

func wantFavorites(t *testing.T, w *actorstest.World, user string, offset int, total uint64, want ...string) {
	t.Helper()
	page, err := kinds.Favorites(t.Context(), w, user, offset)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, favorite := range page.Actors {
		got = append(got, favorite.State.Article)
	}
	if !slices.Equal(got, want) || page.Total != total {
		t.Errorf("%s likes %q of %d, want %q of %d", user, got, page.Total, want, total)
	}
}

func wantFanCount(t *testing.T, w *actorstest.World, article string, want uint64) {
	t.Helper()
	if got, err := kinds.CountFans(t.Context(), w, article); got != want || err != nil {
		t.Errorf("%s has %d fans, %v; want %d", article, got, err, want)
	}
}

func numbered(prefix string, n int) []string {
	var all []string
	for i := range n {
		all = append(all, fmt.Sprintf("%s%02d", prefix, i))
	}
	return all
}

func TestFavoriteCountsOnceUntilItIsRemoved(t *testing.T) {
	w := actorstest.New(t, kinds.Favorite())
	likeInOrder(t, w, "ann", "tea", "jam", "tea")
	likeInOrder(t, w, "bob", "tea")
	wantFavorites(t, w, "ann", 0, 2, "jam", "tea")
	wantFanCount(t, w, "tea", 2)
	for range 2 {
		call(t, w, kinds.Unlike, kinds.FavoriteKey("ann", "tea"), &pb.Empty{})
		wantFavorites(t, w, "ann", 0, 1, "jam")
		wantFanCount(t, w, "tea", 1)
	}
	likeInOrder(t, w, "ann", "tea")
	wantFavorites(t, w, "ann", 0, 2, "tea", "jam")
}

func TestFavoritesComeInNumberedPages(t *testing.T) {
	w := actorstest.New(t, kinds.Favorite())
	articles := numbered("article", 25)
	likeInOrder(t, w, "ann", articles...)
	slices.Reverse(articles)
	wantFavorites(t, w, "ann", 0, 25, articles[:20]...)
	wantFavorites(t, w, "ann", 20, 25, articles[20:]...)
	wantFavorites(t, w, "ann", 40, 25)
	wantFavorites(t, w, "bob", 0, 0)
}

func TestFansAreListedByName(t *testing.T) {
	w := actorstest.New(t, kinds.Favorite())
	fans := numbered("fan", 25)
	for _, fan := range slices.Backward(fans) {
		likeInOrder(t, w, fan, "tea", "teapot")
	}
	var got []string
	after := ""
	for range 2 {
		page, err := kinds.Fans(t.Context(), w, "tea", after)
		if err != nil {
			t.Fatal(err)
		}
		for _, favorite := range page.Actors {
			got = append(got, favorite.State.User)
		}
		after = page.Next
	}
	if !slices.Equal(got, fans) || after != "" {
		t.Errorf("the fans are %q, and the next page is %q", got, after)
	}
}

func TestLikedAmongMarksAPageOfArticles(t *testing.T) {
	w := actorstest.New(t, kinds.Favorite())
	likeInOrder(t, w, "ann", "article03", "article17", "elsewhere")
	likeInOrder(t, w, "bob", "article05")
	both := map[string]bool{"article03": true, "article17": true}
	for n, want := range map[int]map[string]bool{0: {}, 20: both, 1000: both} {
		if got, err := kinds.LikedAmong(t.Context(), w, "ann", numbered("article", n)); err != nil || !maps.Equal(got, want) {
			t.Errorf("among %d articles: %v, %v; want %v", n, got, err, want)
		}
	}
}

func TestEachPairHasExactlyOneKey(t *testing.T) {
	w := actorstest.New(t, kinds.Favorite())
	likeInOrder(t, w, "a/b", "c")
	likeInOrder(t, w, "a", "b/c", `"{x}" ?`)
	wantFavorites(t, w, "a/b", 0, 1, "c")
	wantFavorites(t, w, "a", 0, 2, `"{x}" ?`, "b/c")
	wantFanCount(t, w, `"{x}" ?`, 1)
	for _, key := range []string{"ann", "ann/", "/tea", "a/b/c", "%61nn/tea", "ann/%", "ann/%FF"} {
		_, err := kinds.Like.Call(t.Context(), w, key, &pb.Empty{})
		wantRejection(t, err, "bad_key")
	}
}
