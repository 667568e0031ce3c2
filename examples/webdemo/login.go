package webdemo

import (
	"net/http"
	"regexp"
	"strings"
)

// This login is a stand-in: it has no passwords and trusts its cookie, so anyone can be any user.
// Replace this file with your application's sessions.

const userCookie = "demo-user"

// validName matches users. A name has no slash, so a user's keys cannot collide with another's.
var validName = regexp.MustCompile(`^[a-z0-9-]{1,36}$`)

// userOf returns the signed-in user, or "".
func userOf(r *http.Request) string {
	if c, err := r.Cookie(userCookie); err == nil && validName.MatchString(c.Value) {
		return c.Value
	}
	return ""
}

func login(w http.ResponseWriter, r *http.Request) {
	user := strings.ToLower(r.FormValue("user"))
	if !validName.MatchString(user) {
		http.Error(w, "a name has 1 to 36 letters, digits and hyphens", http.StatusBadRequest)
		return
	}
	http.SetCookie(w, &http.Cookie{Name: userCookie, Value: user, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, "/", http.StatusSeeOther)
}

func logout(w http.ResponseWriter, r *http.Request) {
	http.SetCookie(w, &http.Cookie{Name: userCookie, MaxAge: -1})
	http.Redirect(w, r, "/", http.StatusSeeOther)
}
