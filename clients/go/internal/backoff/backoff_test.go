package backoff

import "testing"

func TestSuccessesRestoreAnExhaustedBudget(t *testing.T) {
	var budget Budget
	for rejections := 1; rejections < 1000; rejections++ {
		if got := budget.Rejected(); got != (rejections < 10) {
			t.Fatalf("retry after %d rejections: %v", rejections, got)
		}
	}
	for range 111 {
		budget.Succeeded()
	}
	if !budget.Rejected() || budget.Rejected() {
		t.Fatal("the successes should have earned exactly one retry")
	}
}
