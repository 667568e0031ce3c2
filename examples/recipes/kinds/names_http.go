package kinds

import (
	"net/http"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
)

// NameRoutes returns a backend's route for choosing a name, which answers a duplicate with 409 Conflict.
// It does not check who the caller is, so mount it behind your login.
func NameRoutes(c actors.Client) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("PUT /members/{id}/name/{name}", func(w http.ResponseWriter, r *http.Request) {
		_, err := SetName.Call(r.Context(), c, r.PathValue("id"), &pb.SetNameRequest{Name: r.PathValue("name")})
		switch rejection := actors.RejectionOf(err); {
		case err == nil:
			w.WriteHeader(http.StatusNoContent)
		case rejection.GetCode() == "taken":
			http.Error(w, rejection.GetMessage(), http.StatusConflict)
		case rejection != nil, actors.CodeOf(err) == actors.CodeInvalid:
			http.Error(w, err.Error(), http.StatusBadRequest)
		default:
			http.Error(w, "the name may not have been set; try again", http.StatusServiceUnavailable)
		}
	})
	return mux
}
