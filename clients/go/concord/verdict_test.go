package concord

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestAnUnknownOutcomeStaysUnknownIfItsStatusOvertakesTheRequest(t *testing.T) {
	early := &trace{}
	early.answered.Store(true)
	err := &statusError{code: codes.Unknown, name: "OUTCOME_FORGOTTEN", err: status.Error(codes.Unknown, "forgotten")}
	if got := judge(request{change: true}, early, err); got != unclear {
		t.Errorf("the verdict is %v", got)
	}
}
