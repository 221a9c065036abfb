name: Prepare a suite
description: Installs what a suite's scenarios need. For `kubernetes` it sets E2E_RESET_COMMAND.

inputs:
  suite:
    description: The suite's name
    required: true
  long:
    description: Whether the nightly sizes will run, which need further programs
    required: true

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v6
      with:
        node-version: 26
        cache: npm
    - uses: actions/setup-go@v6
      with:
        go-version-file: netting/prover/go.mod
        cache: false
    - uses: actions/setup-python@v6
      with:
        python-version-file: .python-version
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - name: Cache third-party programs
      uses: actions/cache@v4
      with:
        path: ~/.cache/validator-swarm/programs
        key: programs-${{ inputs.suite }}-${{ inputs.long }}-${{ hashFiles('testkit/programs/programs.ts', 'testkit/programs/**') }}
    - name: Install SoftHSM2 and OpenSC
      shell: bash
      run: sudo apt-get update && sudo apt-get install --yes softhsm2 opensc
    # The suite's own cluster needs cgroup v1, which hosted runners lack.
    - name: Let kind create a cluster for each file
      if: inputs.suite == 'kubernetes'
      shell: bash
      run: |
        sudo sysctl fs.inotify.max_user_instances=1024 fs.inotify.max_user_watches=1048576
        echo "E2E_RESET_COMMAND=e2e/kubernetes/reset-kind.sh" >> "$GITHUB_ENV"
