name: Bug report
description: JumpMQ does something other than what its manual says.
body:
  - type: markdown
    attributes:
      value: >
        The manual may already have the remedy: see `docs/operate/runbook.md` for symptoms, and
        `docs/reference/errors.md` for error messages. Report a vulnerability privately, on the *Security* tab.


        **Everyone who can read this repository can read your report. Do not paste secrets.** Remove passwords, tokens,
        private keys, the cluster's secret and the credentials in AMQP URIs. A definitions export contains password
        hashes, and a data directory contains your messages, so attach neither. Logs and the output of commands can
        name your hosts, users, keys and tenants.
  - type: textarea
    id: behaviour
    attributes:
      label: What happened, and what did you expect?
      description: Quote the whole text of any error. Say whether messages were lost, repeated or reordered.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: If you cannot reproduce it, say what came before it, such as a restart, an upgrade or a full disk.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `jumpmq --version`.
    validations:
      required: true
  - type: textarea
    id: environment
    attributes:
      label: Environment
      description: >
        The operating system, the Java version, how you installed JumpMQ, the number of nodes and routers, and the
        client library with its version and protocol (AMQP 0-9-1 or 1.0).
    validations:
      required: true
  - type: textarea
    id: problems
    attributes:
      label: List of problems
      description: The output of `jumpmq problems --recent`. For a cluster, add that of `jumpmq cluster status`.
      render: text
  - type: textarea
    id: objects
    attributes:
      label: The queue or ring
      description: >
        The affected rows of `jumpmq ctl list_queues name state messages arguments policy`. For an elastic queue, add
        `jumpmq queues members QUEUE`. For a ring, add `jumpmq ring show EXCHANGE --observed`. Outside the virtual host
        `/`, each command needs `-p VHOST`.
      render: text
  - type: textarea
    id: log
    attributes:
      label: Log
      description: >
        The node's log around that time, and its exit code if it has exited. With the Debian package, run
        `journalctl -u jumpmq`. If the node hangs, `kill -QUIT PID` makes it print all thread stacks.
      render: text
  - type: textarea
    id: settings
    attributes:
      label: Settings
      description: The settings that you have changed, without secrets, and the output of `jumpmq config check FILE`.
      render: text
  - type: checkboxes
    id: secrets
    attributes:
      label: Secrets
      options:
        - label: This report contains no passwords, tokens, private keys or other secrets.
          required: true
