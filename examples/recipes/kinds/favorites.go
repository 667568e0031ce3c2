package kinds

import (
	"context"
	"net/url"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

// The contract of a favorite. Its key comes from [FavoriteKey]. Both commands are safe to repeat.
var (
	Like   = actors.NewCommand[*pb.Empty, *pb.Empty]("favorite", "Like")
	Unlike = actors.NewCommand[*pb.Empty, *pb.Empty]("favorite", "Unlike")
)

// Favorite is the behavior of favorites. An actor exists for each pair of a user and an article that the user likes.
func Favorite() *actors.Behavior {
	return actors.Define("favorite",
		actors.Index("article", "user"),
		actors.Index("user", "liked"),
		actors.On(Like, like), actors.On(Unlike, unlike),
	)
}

// FavoriteKey returns the key of a pair. It escapes both parts, so that a slash in one cannot give two pairs the same key.
func FavoriteKey(user, article string) string {
	return url.PathEscape(user) + "/" + url.PathEscape(article)
}

// pairOf is the inverse of [FavoriteKey]. It refuses other spellings of a key, with which a pair could count twice.
func pairOf(key string) (user, article string, ok bool) {
	first, second, _ := strings.Cut(key, "/")
	user, _ = url.PathUnescape(first) // an error leaves the part empty
	article, _ = url.PathUnescape(second)
	valid := actors.ValidateKey(user) == nil && actors.ValidateKey(article) == nil
	return user, article, valid && FavoriteKey(user, article) == key
}

func like(tx *actors.Tx[*pb.Favorite], _ *pb.Empty) (*pb.Empty, error) {
	user, article, ok := pairOf(tx.Actor().Key)
	if !ok {
		return nil, actors.Reject("bad_key", "the key of a favorite is USER/ARTICLE")
	}
	if tx.State.Liked == nil {
		tx.State = &pb.Favorite{User: user, Article: article, Liked: timestamppb.New(tx.Now())}
	}
	return nil, nil
}

func unlike(tx *actors.Tx[*pb.Favorite], _ *pb.Empty) (*pb.Empty, error) {
	tx.Delete()
	return nil, nil
}

// FavoritePage is a page of favorites.
type FavoritePage = actors.StatePage[*pb.Favorite]

// Fans returns 20 of the users who like an article, by name. For the next 20, pass the page's Next as after.
func Fans(ctx context.Context, d actors.Directory, article, after string) (*FavoritePage, error) {
	where, err := actors.Where("article = ?", article)
	if err != nil {
		return nil, err
	}
	return actors.ListStates[*pb.Favorite](ctx, d, actors.ListQuery{Kind: "favorite", Where: where, Limit: 20, After: after})
}

// Favorites returns 20 of the articles that a user likes, the newest favorite first, and the number of all.
func Favorites(ctx context.Context, d actors.Directory, user string, offset int) (*FavoritePage, error) {
	where, err := actors.Where("user = ?", user)
	if err != nil {
		return nil, err
	}
	return actors.ListStates[*pb.Favorite](ctx, d, actors.ListQuery{
		Kind: "favorite", Where: where, OrderBy: "liked", Descending: true, Limit: 20, Offset: offset, WithTotal: true,
	})
}

// CountFans returns how many users like an article.
func CountFans(ctx context.Context, d actors.Directory, article string) (uint64, error) {
	return actors.CountWhere(ctx, d, "favorite", "article = ?", article)
}

// LikedAmong reports which of up to 1,000 articles a user likes.
func LikedAmong(ctx context.Context, d actors.Directory, user string, articles []string) (map[string]bool, error) {
	liked := map[string]bool{}
	for favorite, err := range actors.Find(ctx, d, "favorite", "article in ? and user = ?", articles, user) {
		if err != nil {
			return nil, err
		}
		_, article, _ := pairOf(favorite.GetKey())
		liked[article] = true
	}
	return liked, nil
}
