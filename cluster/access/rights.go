package access

import "slices"

// This file compares and intersects grants.

// rights are the permissions of roles, and callOwn.
type rights uint16

// callOwn is the right of the role user, which every role that may call includes.
const callOwn rights = 1 << 8

func rightsOf(names ...string) (r rights) {
	for _, name := range names {
		p, _ := permissionsOf(name)
		r |= rights(p)
		if name == RoleUser || p&Call != 0 {
			r |= rights(Describe) | callOwn
		}
	}
	return r
}

// limitedTo returns the roles that have the most of a list's rights, and none but the allowed ones.
func (r RoleList) limitedTo(allowed rights) RoleList {
	allowed |= rights(Describe)
	if rightsOf(r...)&^allowed == 0 {
		return r
	}
	allowed &= rightsOf(r...)
	var kept RoleList
	for _, role := range slices.Backward(roles) {
		if has := rightsOf(role.Name); has&^allowed == 0 && has&^rightsOf(kept...) != 0 {
			kept = slices.Insert(kept, 0, role.Name)
		}
	}
	if kept == nil && allowed&callOwn != 0 {
		return RoleList{RoleUser}
	}
	return kept
}

// intersect returns the items that two limits both allow. Nil is no limit.
func intersect(a, b []string) []string {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	}
	return slices.DeleteFunc(slices.Clone(a), func(item string) bool { return !slices.Contains(b, item) })
}

func (g *Grant) readsState() bool { return g.ReadState || rightsOf(g.Roles...)&rights(ReadState) != 0 }

// intersect returns the rights that two grants both have.
func (g *Grant) intersect(other *Grant) *Grant {
	both := &Grant{
		Roles: g.Roles.limitedTo(rightsOf(other.Roles...)), ReadState: g.readsState() && other.readsState(),
		Kinds: intersect(g.Kinds, other.Kinds), Methods: intersect(g.Methods, other.Methods), Keys: intersect(g.Keys, other.Keys),
	}
	// A forwarded identity leaves out an empty list, which would then mean no limit.
	if both.check("", false) != nil {
		return new(Grant)
	}
	return both
}
