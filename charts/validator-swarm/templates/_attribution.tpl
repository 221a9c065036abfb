{{- /* Made by npm run generate from operator/cluster/record-author-admission-policy.ts. */}}
{{- define "validator-swarm.attribution" -}}
failurePolicy: Fail
reinvocationPolicy: IfNeeded
matchConstraints:
  resourceRules:
    - apiGroups:
        - validatorswarm.io
      apiVersions:
        - "*"
      operations:
        - CREATE
        - UPDATE
      resources:
        - validatorswarms
        - swarmcheckpoints
        - swarmexports
        - nettingagents
variables:
  - name: user
    expression: request.userInfo.username.replace('\n', ' ')
  - name: now
    expression: "object != null && has(object.metadata.annotations) ? object.metadata.annotations : {}"
  - name: was
    expression: "oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
  - name: before
    expression: "('validatorswarm.io/ordered-by' in variables.was ? variables.was['validatorswarm.io/ordered-by'] : '').split('\\n')"
  - name: spec
    expression: "oldObject == null ? 'spec 1 ' + variables.user : object.spec != oldObject.spec ? 'spec ' + string(oldObject.metadata.generation + 1) + ' ' + variables.user : variables.before.filter(it, it.startsWith('spec ')).join('')"
  - name: rollout
    expression: "('validatorswarm.io/rollout' in variables.now ? variables.now['validatorswarm.io/rollout'] : '') != ('validatorswarm.io/rollout' in variables.was ? variables.was['validatorswarm.io/rollout'] : '') ? 'rollout ' + variables.user : variables.before.filter(it, it.startsWith('rollout ')).join('')"
  - name: replace
    expression: "('validatorswarm.io/replace' in variables.now ? variables.now['validatorswarm.io/replace'] : '') != ('validatorswarm.io/replace' in variables.was ? variables.was['validatorswarm.io/replace'] : '') ? 'replace ' + variables.user : variables.before.filter(it, it.startsWith('replace ')).join('')"
  - name: restart
    expression: "('kubectl.kubernetes.io/restartedAt' in variables.now ? variables.now['kubectl.kubernetes.io/restartedAt'] : '') != ('kubectl.kubernetes.io/restartedAt' in variables.was ? variables.was['kubectl.kubernetes.io/restartedAt'] : '') ? 'restart ' + variables.user : variables.before.filter(it, it.startsWith('restart ')).join('')"
  - name: governance
    expression: "('validatorswarm.io/governance' in variables.now ? variables.now['validatorswarm.io/governance'] : '') != ('validatorswarm.io/governance' in variables.was ? variables.was['validatorswarm.io/governance'] : '') ? 'governance ' + variables.user : variables.before.filter(it, it.startsWith('governance ')).join('')"
  - name: date
    expression: "('validatorswarm.io/confirmed-date' in variables.now ? variables.now['validatorswarm.io/confirmed-date'] : '') != ('validatorswarm.io/confirmed-date' in variables.was ? variables.was['validatorswarm.io/confirmed-date'] : '') ? 'date ' + variables.user : variables.before.filter(it, it.startsWith('date ')).join('')"
  - name: stamp
    expression: "[variables.spec, variables.rollout, variables.replace, variables.restart, variables.governance, variables.date].filter(it, it != '').join('\\n')"
mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: "variables.stamp == ('validatorswarm.io/ordered-by' in variables.now ? variables.now['validatorswarm.io/ordered-by'] : '') ? [] : (has(object.metadata.annotations) ? [] : [JSONPatch{op: 'add', path: '/metadata/annotations', value: {}}]) + [JSONPatch{op: 'add', path: '/metadata/annotations/validatorswarm.io~1ordered-by', value: variables.stamp}]"
{{- end }}
