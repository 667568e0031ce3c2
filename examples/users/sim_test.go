package users_test

import (
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/users"
	pb "github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const userCount, addressCount = 8, 5

func user(i int) string    { return fmt.Sprintf("u%d", i) }
func address(i int) string { return fmt.Sprintf("a%d@example.com", i) }

// Users compete for a few addresses while nodes crash and links break. The simulator checks the
// indexes by itself.
func TestAddressesStayUnique(t *testing.T) {
	testkit.Slow(t)
	sim.EachSeed(t, 3, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{users.User(), users.Email()}
		changes := uint32(0)
		sim.Test(t, cfg, func(w *sim.World) {
			w.Invariant("a user holds the claim of its address", 200*time.Millisecond, holdsClaim)
			w.Finally("claims and addresses match", claimsMatch)
			for range 3 {
				w.Go(func(c *sim.Client) {
					for ; c.Running(); c.Think() {
						request := &pb.SetEmailRequest{}
						if i := c.Rand().IntN(addressCount + 1); i < addressCount {
							request.Email = address(i)
						}
						if u, err := users.SetEmail.Call(c.Context(), c, user(c.Rand().IntN(userCount)), request); err == nil {
							changes = max(changes, u.GetEmailChanges())
						}
					}
				})
			}
			w.Sleep(30 * time.Second)
		})
		if changes < 5 {
			t.Errorf("%d changes of an address are too few to prove anything", changes)
		}
	})
}

// holdsClaim reads a claim while a user keeps its address. A claim has one owner, so no other
// user can have the address at that moment.
func holdsClaim(c *sim.Client) error {
	key := user(c.Rand().IntN(userCount))
	before, err := users.Get.Call(c.Context(), c, key, &pb.Empty{})
	if err != nil || before.GetEmail() == "" {
		return err
	}
	claim, errClaim := users.Owner.Call(c.Context(), c, before.GetEmail(), &pb.Empty{})
	after, err := users.Get.Call(c.Context(), c, key, &pb.Empty{})
	err = errors.Join(errClaim, err)
	if err == nil && after.GetEmailChanges() == before.GetEmailChanges() && claim.GetOwner() != key {
		return fmt.Errorf("%s has %s, which belongs to %q", key, before.GetEmail(), claim.GetOwner())
	}
	return err
}

// claimsMatch checks that no address is shared, and that no claim is pending or left over.
func claimsMatch(c *sim.Client) error {
	used, claimed := map[string]string{}, map[string]string{}
	for i := range userCount {
		u, err := users.Get.Call(c.Context(), c, user(i), &pb.Empty{})
		switch {
		case err != nil:
			return err
		case u.GetPendingEmail() != "":
			return fmt.Errorf("%s still waits for %s", user(i), u.GetPendingEmail())
		case u.GetEmail() != "":
			used[u.GetEmail()] += user(i)
		}
	}
	for i := range addressCount {
		claim, err := users.Owner.Call(c.Context(), c, address(i), &pb.Empty{})
		if err != nil {
			return err
		}
		if claim.GetOwner() != "" {
			claimed[address(i)] = claim.GetOwner()
		}
	}
	if !maps.Equal(used, claimed) {
		return fmt.Errorf("users have %v, but the claims are %v", used, claimed)
	}
	return nil
}
