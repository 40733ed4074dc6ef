# shellcheck shell=sh
# Runs a command if the checksum $1 is current. The kubelet reads SETUP_CHECKSUM at each start of a container.
[ "$1" = "$SETUP_CHECKSUM" ] || { echo "newer values have superseded this Job: delete it" >&2; exit 1; }
shift
exec "$@"
