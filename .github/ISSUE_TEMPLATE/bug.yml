name: Other bug
description: A command crashes, hangs, or does not do what the manual says.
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
      label: What happened, and what you expected
      description: Include the output of the command with `--verbose`.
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
