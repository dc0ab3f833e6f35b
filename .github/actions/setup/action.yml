name: Set up a Linux runner
description: Provides what .ci/tools.sh cannot install itself.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v5
      with:
        node-version: 20
        cache: npm
    # MongoDB and librdkafka come from conda-forge.
    - uses: mamba-org/setup-micromamba@v2
    - name: Allow network namespaces
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
