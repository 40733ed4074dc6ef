// Exponential backoff with jitter, which keeps many clients from retrying at the same time.

const FIRST_MILLIS = 50;
const MAX_MILLIS = 1000;

/** Returns the pause after this many earlier pauses. It leaves half of the remaining time for the attempt. */
export function backoff(retries: number, remainingMillis = Infinity): number {
  return jitter(Math.max(FIRST_MILLIS, Math.min(FIRST_MILLIS * 2 ** retries, MAX_MILLIS, remainingMillis / 2)));
}

export function jitter(millis: number): number {
  return (millis * (1 + Math.random())) / 2;
}
