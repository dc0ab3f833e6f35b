name: Wrong verdict
description: A trial passes a wrong result, fails a correct one, or reports a bug of the simulated cluster.
body:
  - type: textarea
    id: token
    attributes:
      label: Replay token
      description: >-
        Paste the token of the failure, which `npx trial report --token` prints. If there is none, paste your command with its base seed.
        A token that begins with r1- and was made by version 0.1.0 may contain the secret path of a URL.
      render: shell
    validations:
      required: true
  - type: textarea
    id: outcome
    attributes:
      label: The verdict, and why it is wrong
      description: If real Kafka behaves differently, name its version.
    validations:
      required: true
  - type: textarea
    id: definition
    attributes:
      label: Your definition and code
      description: A token of your own service or workload replays only with them. Remove your secrets first.
  - type: input
    id: versions
    attributes:
      label: Versions
      description: The output of `trial --version` and `node --version`, and your operating system.
    validations:
      required: true
