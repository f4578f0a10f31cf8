# A cluster of three nodes, with AMQP on 5672 to 5674 and the web UI on 15672 to 15674 of this machine.
# This file has never been run: the project's CI runs only single containers. It needs the image "jumpmq".
#
#   export JUMPMQ_CLUSTER_SECRET=$(openssl rand -hex 32)
#   export RABBITMQ_DEFAULT_PASS=$(openssl rand -hex 16)    # the password of guest
#   docker compose up --detach --wait
#   docker compose exec node1 jumpmq cluster status
name: jumpmq

x-node: &node
  image: jumpmq
  pull_policy: never
  restart: unless-stopped
  mem_limit: 1g
  stop_grace_period: 2m
  environment:
    JUMPMQ_CLUSTER_SECRET: ${JUMPMQ_CLUSTER_SECRET:?set it to a long random secret}
    RABBITMQ_DEFAULT_PASS: ${RABBITMQ_DEFAULT_PASS:?set it to the password of guest}
  command:
    - --set=cluster_formation.classic_config.nodes.1=jumpmq@node1
    - --set=cluster_formation.classic_config.nodes.2=jumpmq@node2
    - --set=cluster_formation.classic_config.nodes.3=jumpmq@node3

services:
  node1:
    <<: *node
    hostname: node1
    ports: ["127.0.0.1:5672:5672", "127.0.0.1:15672:15672"]
    volumes: ["node1:/var/lib/rabbitmq"]
  node2:
    <<: *node
    hostname: node2
    ports: ["127.0.0.1:5673:5672", "127.0.0.1:15673:15672"]
    volumes: ["node2:/var/lib/rabbitmq"]
  node3:
    <<: *node
    hostname: node3
    ports: ["127.0.0.1:5674:5672", "127.0.0.1:15674:15672"]
    volumes: ["node3:/var/lib/rabbitmq"]

volumes:
  node1:
  node2:
  node3:
