package query

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

func (tb *table) decodeAnswer(q *messages.Question, answer proto.Message) {
	tb.t.Helper()
	if reply := tb.Answer(requestOf(q)); reply.GetCode() != actors.CodeOK || proto.Unmarshal(reply.GetPayload(), answer) != nil {
		tb.t.Fatalf("%v: %v", q, reply)
	}
}

func (tb *table) listOf(q *messages.Question) *messages.ActorList {
	tb.t.Helper()
	answer := &messages.ActorList{}
	tb.decodeAnswer(q, answer)
	return answer
}

func (tb *table) foundBy(q *messages.Question) *messages.FoundActors {
	tb.t.Helper()
	answer := &messages.FoundActors{}
	tb.decodeAnswer(q, answer)
	return answer
}

func positionsOnly(page *messages.ReadPage) { page.PositionsOnly = true }

// Clients of earlier releases send these forms, and expect no merged answer.
func TestQuestionsWithoutAPageAreAnswered(t *testing.T) {
	tb := newDamageTable(t)
	listed := tb.listOf(&messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "k", Limit: 2}}})
	if len(listed.GetActors()) != 2 || !listed.GetMore() || listed.GetNextAfter() != "0b" || listed.GetMerged() != nil {
		t.Errorf("the list is %v", listed)
	}
	found := tb.foundBy(&messages.Question{Question: &messages.Question_Find{Find: find(inTwoPartitions).GetPage().GetFind()}})
	if others := found.GetOthers(); len(found.GetActors()) != 3 || len(others) != 1 || others[0].GetIndex() != nil {
		t.Errorf("the lookup found %v", found)
	}
}

func TestListWithoutALimitHasAllActorsOfItsKind(t *testing.T) {
	tb := newDamageTable(t)
	tb.commit(created("other", "0d", 0))
	listed := tb.listOf(list(func(page *messages.ReadPage) { page.GetList().Limit = 0 }))
	if len(listed.GetActors()) != 3 || listed.GetMore() {
		t.Errorf("got %v", listed)
	}
}

func TestScanOfAPartitionEndsWithItsBudget(t *testing.T) {
	tb := newDamageTable(t)
	tb.env.Cfg.Limits.ScanBytes = 1
	tb.want("a count of keys", list(counting), "1 actors")
	tb.want("a count of entries", find(counting), "1 actors")
	if found := tb.foundBy(find(positionsOnly)); len(found.GetPositions()) != 1 || len(found.GetNext()) == 0 {
		t.Errorf("a lookup found %v", found)
	}
	listed, err := ListActors(tb.state.Partitions()[0], &messages.ListActors{Kind: "k"}, &shared.Budget{})
	if err != nil || len(listed.GetActors()) != 1 || listed.GetNextAfter() != "0a" {
		t.Errorf("a list must advance even without a budget; got %v, %v", listed, err)
	}
}

func TestOnlyPositionsMayExceedAPage(t *testing.T) {
	const count = ListMax + 10
	tb := newGroup(t, 1, shared.Limits{})
	var turns []*messages.Turn
	for i := range count + 1 {
		turns = append(turns, created("k", fmt.Sprintf("%04d", i), uint32(i%groupSize)))
	}
	tb.commit(turns...)
	// The limit of the list itself is the share of one partition, for older nodes.
	many := func(page *messages.ReadPage) { page.GetList().Limit, page.GetList().Merge.Limit = 1, count }
	if n := len(tb.listOf(list(inGroup, many)).GetActors()); n != ListMax {
		t.Errorf("got %d actors, want %d", n, ListMax)
	}
	if n := len(tb.listOf(list(inGroup, many, positionsOnly)).GetPositions()); n != count {
		t.Errorf("got %d positions, want %d", n, count)
	}
}

func TestAnswerEndsWithItsBudget(t *testing.T) {
	for name, c := range map[string]struct {
		question *messages.Question
		limits   shared.Limits
	}{
		"size of positions": {list(inGroup, positionsOnly), shared.Limits{ScanBytes: 1000, AnswerBytes: 3}},
		"size of actors":    {list(inGroup), shared.Limits{ScanBytes: 1000, AnswerBytes: 7}},
		"reads of states":   {list(inGroup), shared.Limits{ScanBytes: 9, AnswerBytes: 1000}},
	} {
		tb := newDamageTable(t)
		tb.want(name+", with enough", list(inGroup), "0a 0b 0c 1a")
		tb.env.Cfg.Limits.ScanBytes, tb.env.Cfg.Limits.AnswerBytes = c.limits.ScanBytes, c.limits.AnswerBytes
		if got := tb.listOf(c.question); len(got.GetActors())+len(got.GetPositions()) != 2 || got.GetNextAfter() != "0b" {
			t.Errorf("%s: got %v, want two actors and the second as the cursor", name, got)
		}
	}
}

// enlarge gives an actor a large state with the same indexed values.
func (tb *table) enlarge(key string, size int) {
	padding, _ := proto.Marshal(&messages.Reply{Payload: make([]byte, size)})
	state := slices.Concat(tb.records[key].row.GetState(), padding)
	tb.commit(&messages.Turn{Kind: "k", Key: key, Version: 2, Offset: tb.offsetOf(key), State: rows.StateChange(nil, state)})
}

func TestSeparateAnswersEndWithTheBudget(t *testing.T) {
	for name, c := range map[string]struct {
		question *messages.Question
		limits   shared.Limits
	}{
		"entries": {find(inTwoPartitions, counting), shared.Limits{ScanRows: 3}},
		"states":  {find(inTwoPartitions), shared.Limits{ScanBytes: 1000}},
		"answer":  {find(inTwoPartitions), shared.Limits{AnswerBytes: 1}},
	} {
		tb := newGroup(t, 1, c.limits)
		for _, key := range []string{"0a", "0b", "0c", "1a"} {
			tb.set(key, rareValues)
		}
		tb.enlarge("0c", 1000)
		if found := tb.foundBy(c.question); len(found.GetOthers()) != 0 || (len(found.GetActors()) == 0 && found.GetCount() == 0) {
			t.Errorf("%s: got %v, want only the first partition", name, found)
		}
	}
}

func TestIndexThatIsNotReadyFindsNothing(t *testing.T) {
	for offset, want := range []string{"", "0a 0b 0c"} {
		tb := newDamageTable(t)
		building, _ := proto.Marshal(&messages.IndexRow{Kind: "k", Fields: tb.x.Fields})
		tb.commitIndexed([]*messages.IndexChange{{Key: rows.IndexKey("k", tb.x.ID), Value: building, Offset: uint32(offset)}})
		for _, q := range []*messages.Question{find(inTwoPartitions), find(inGroup)} {
			found := tb.foundBy(q)
			covered := 1 + len(found.GetOthers()) + int(found.GetMerged().GetOthers())
			if strings.Join(keysOf(found), " ") != want || covered != 1 || found.GetIndex().GetReady() != (want != "") {
				t.Errorf("while partition %d builds: %v found %v", offset, q, found)
			}
		}
	}
}

func TestStatesShareTheRoomOfTheirAnswer(t *testing.T) {
	tb := newDamageTable(t)
	tb.enlarge("0a", 600)
	tb.enlarge("0b", 600)
	for _, c := range []struct {
		question *messages.Question
		want     string
	}{
		{list(withStates), "0a 0c"},
		{list(withStates, inGroup), "0a 0b 0c 1a"},
		{find(withStates), "0a 0c"},
		{find(withStates, inGroup), "0a 0b 0c 1a"},
		{find(func(page *messages.ReadPage) { page.StateBytes = 1000 }), ""},
	} {
		var listed []*messages.ListedActor
		if c.question.GetPage().GetList() != nil {
			listed = tb.listOf(c.question).GetActors()
		} else {
			for _, f := range tb.foundBy(c.question).GetActors() {
				listed = append(listed, f.GetActor())
			}
		}
		var keys []string
		for _, a := range listed {
			if len(a.GetState()) > 0 {
				keys = append(keys, a.GetKey())
			}
		}
		if got := strings.Join(keys, " "); got != c.want || len(listed) < 3 {
			t.Errorf("%v: of %d actors, %q have states, want %q", c.question, len(listed), got, c.want)
		}
	}
}

func TestStatesOfEarlierVersionsAreOutdated(t *testing.T) {
	tb := newGroup(t, 1, shared.Limits{})
	for version := range uint64(4) {
		turn := created("k", fmt.Sprint(version), 0)
		turn.BehaviorVersion = version
		tb.commit(turn)
	}
	var outdated []bool
	for _, a := range tb.listOf(list(withStates)).GetActors() {
		outdated = append(outdated, a.GetOutdated())
	}
	if !slices.Equal(outdated, []bool{true, true, false, false}) {
		t.Errorf("for a behavior of version 2, got %v", outdated)
	}
}

func TestOnlyKeysAreListedWithoutABehavior(t *testing.T) {
	tb := newDamageTable(t)
	delete(tb.env.Cfg.Behaviors, "k")
	tb.want("keys", list(inGroup), "0a 0b 0c 1a")
	tb.want("states of no actor", pageOf(actors.ListQuery{Prefix: "z"}, withStates), "")
	for _, q := range []*messages.Question{list(withStates), find()} {
		reply := tb.Answer(requestOf(q))
		if reply.GetCode() != actors.CodeNotFound || !strings.Contains(reply.GetMessage(), "no behavior") {
			t.Errorf("%v: got %v", q, reply)
		}
	}
}

func TestFilterWithoutAnIndexFails(t *testing.T) {
	reply := newDamageTable(t).Answer(requestOf(pageOf(actors.ListQuery{Where: "term = 1"})))
	if reply.GetCode() != actors.CodeNotFound || !strings.Contains(reply.GetMessage(), "no index fits") {
		t.Errorf("got %v", reply)
	}
}

// questionsInAPass returns how often a question is answered before lists must yield to calls.
func (tb *table) questionsInAPass(q *messages.Question) (n int) {
	tb.env.Scans.PassEnded()
	for ; n < 1000 && tb.env.MayScan(); n++ {
		tb.Answer(requestOf(q))
	}
	return n
}

func TestListsYieldToCallsByTheirCost(t *testing.T) {
	values := actors.ListQuery{Where: "message = a and term in (0, 1, 2, 3, 4, 5, 6, 7, 8, 9)"}
	for name, c := range map[string]struct {
		question    *messages.Question
		scanBytes   int
		least, most int
	}{
		"few actors":           {question: find(inGroup), least: 15, most: 30},
		"count of many ranges": {question: pageOf(values, inGroup, counting), least: 30, most: 70},
		"seeks of many ranges": {question: pageOf(values, counting), least: 8, most: 15},
		"large entries":        {question: find(counting), scanBytes: 10, least: 1, most: 1},
		"large states":         {question: find(), scanBytes: 1000, least: 1, most: 1},
		"large load":           {question: pageOf(actors.ListQuery{Prefix: "1"}, inGroup), scanBytes: 1000, least: 1, most: 1},
	} {
		tb := newDamageTable(t)
		tb.enlarge("0c", 1000)
		tb.flush()
		if c.scanBytes > 0 {
			tb.env.Cfg.Limits.ScanBytes = c.scanBytes
		}
		if n := tb.questionsInAPass(c.question); n < c.least || n > c.most {
			t.Errorf("%s: a pass answers %d questions, want %d to %d", name, n, c.least, c.most)
		}
	}
}
