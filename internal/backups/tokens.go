package backups

import (
	"context"
	"fmt"
	"strings"
)

// TokensFolder has the tokens of all clusters, beside the backups of a location.
const TokensFolder = ".owners"

// Token is a file by whose name one history of a cluster shows itself in a location; see [Ownership].
type Token struct {
	Role   Role   `json:"role"`
	Number uint64 `json:"number"`
	Nonce  uint64 `json:"nonce"`
	// Recovered is messages.Table.recovered of the token's history.
	Recovered uint64 `json:"recovered,omitempty"`
}

const tokenText = "Ringmaster finds copies of a cluster by the name of this file. Do not delete it.\n"

func tokenPrefix(cluster string) string { return TokensFolder + "/" + cluster + "." }

func (t Token) key(cluster string) string {
	return fmt.Sprintf("%s%d.%x.%d.%s", tokenPrefix(cluster), t.Number, t.Nonce, t.Recovered, t.Role)
}

// Tokens lists the tokens of a cluster. The Folder is the location.
func (f *Folder) Tokens(ctx context.Context, cluster string) (tokens []Token, err error) {
	files, _, err := f.List(ctx, TokensFolder)
	for _, file := range files {
		var t Token
		name := strings.TrimPrefix(file.Key, tokenPrefix(cluster))
		_, malformed := fmt.Sscanf(name, "%d.%x.%d.%s", &t.Number, &t.Nonce, &t.Recovered, &t.Role)
		if malformed == nil && (t.Role == Owner || t.Role == Candidate) {
			tokens = append(tokens, t)
		}
	}
	return tokens, err
}

// PutToken writes a token.
func (f *Folder) PutToken(ctx context.Context, cluster string, t Token) error {
	if err := f.Create(TokensFolder); err != nil {
		return err
	}
	return f.Put(ctx, t.key(cluster), []byte(tokenText))
}

// RemoveToken deletes a token, if it exists.
func (f *Folder) RemoveToken(ctx context.Context, cluster string, t Token) error {
	return f.Remove(ctx, t.key(cluster))
}
