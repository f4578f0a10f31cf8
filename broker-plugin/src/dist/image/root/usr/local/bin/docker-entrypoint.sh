#!/bin/sh
# Runs the container's command. Options alone, such as "--set heartbeat=30", go to the server.
case ${1:--} in
    -*) set -- rabbitmq-server "$@" ;;
esac
exec "$@"
