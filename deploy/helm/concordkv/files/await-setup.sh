# shellcheck shell=sh
# Waits for the Job of the first setup, so that no restore runs twice. $1 is the backup target, or empty.
echo "Waiting for the first setup: see the log of its Job"
until concord role get setup >/dev/null; do sleep 5; done

# This wait is limited, because an operator may have removed the schedule since.
for _ in $(seq 12); do
  if [ -z "$1" ] || concord backup status -w json | grep -q '"name": *"chart"'; then break; fi
  sleep 5
done
