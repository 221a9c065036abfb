{{- /* Made by npm run generate from operator/cluster/spec-allowlist-admission-policy.ts. */}}
{{- define "validator-swarm.choices.conditions" -}}
- name: not-the-operators-status
  expression: "!(request.?subResource.orValue('') == 'status' && authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed())"
{{- end }}
{{- define "validator-swarm.choices.variables" -}}
- name: specs
  expression: "[dyn(object.spec), oldObject == null ? dyn({}) : dyn(oldObject.spec)]"
- name: chosen_repositories
  expression: variables.specs.map(spec, [spec.?image.orValue(''), spec.?canary.?overrides.?image.orValue('')])
- name: refused_repositories
  expression: variables.chosen_repositories[0].filter(it, it != '' && !(it in variables.chosen_repositories[1]) && !variables.repositories.exists(one, one == '*' || it == one || ((it.startsWith(one + ':') || it.startsWith(one + '@')) && !it.substring(size(one)).contains('/'))))
- name: chosen_checkpoints_podTemplate_sidecars
  expression: variables.specs.map(spec, spec.?checkpoints.?podTemplate.?sidecars.orValue([]).map(each, each.image))
- name: refused_checkpoints_podTemplate_sidecars
  expression: variables.chosen_checkpoints_podTemplate_sidecars[0].filter(it, it != '' && !(it in variables.chosen_checkpoints_podTemplate_sidecars[1]) && !variables.repositories.exists(one, one == '*' || it == one || ((it.startsWith(one + ':') || it.startsWith(one + '@')) && !it.substring(size(one)).contains('/'))))
- name: chosen_archive_podTemplate_sidecars
  expression: variables.specs.map(spec, spec.?archive.?podTemplate.?sidecars.orValue([]).map(each, each.image))
- name: refused_archive_podTemplate_sidecars
  expression: variables.chosen_archive_podTemplate_sidecars[0].filter(it, it != '' && !(it in variables.chosen_archive_podTemplate_sidecars[1]) && !variables.repositories.exists(one, one == '*' || it == one || ((it.startsWith(one + ':') || it.startsWith(one + '@')) && !it.substring(size(one)).contains('/'))))
- name: chosen_podTemplate_sidecars
  expression: variables.specs.map(spec, spec.?podTemplate.?sidecars.orValue([]).map(each, each.image))
- name: refused_podTemplate_sidecars
  expression: variables.chosen_podTemplate_sidecars[0].filter(it, it != '' && !(it in variables.chosen_podTemplate_sidecars[1]) && !variables.repositories.exists(one, one == '*' || it == one || ((it.startsWith(one + ':') || it.startsWith(one + '@')) && !it.substring(size(one)).contains('/'))))
- name: chosen_gateway_podTemplate_sidecars
  expression: variables.specs.map(spec, spec.?gateway.?podTemplate.?sidecars.orValue([]).map(each, each.image))
- name: refused_gateway_podTemplate_sidecars
  expression: variables.chosen_gateway_podTemplate_sidecars[0].filter(it, it != '' && !(it in variables.chosen_gateway_podTemplate_sidecars[1]) && !variables.repositories.exists(one, one == '*' || it == one || ((it.startsWith(one + ':') || it.startsWith(one + '@')) && !it.substring(size(one)).contains('/'))))
- name: chosen_checkpoints_destination_objectStore
  expression: "variables.specs.map(spec, [spec.?objectStores.orValue([]).filter(store, store.name == spec.?checkpoints.?destination.?objectStore.orValue('')).map(store, (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')])"
- name: refused_checkpoints_destination_objectStore
  expression: variables.chosen_checkpoints_destination_objectStore[0].filter(it, it != '' && !(it in variables.chosen_checkpoints_destination_objectStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_archive_destination_objectStore
  expression: "variables.specs.map(spec, [spec.?objectStores.orValue([]).filter(store, store.name == spec.?archive.?destination.?objectStore.orValue('')).map(store, (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')])"
- name: refused_archive_destination_objectStore
  expression: variables.chosen_archive_destination_objectStore[0].filter(it, it != '' && !(it in variables.chosen_archive_destination_objectStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_archive_keyStore
  expression: "variables.specs.map(spec, [spec.?objectStores.orValue([]).filter(store, store.name == spec.?archive.?keyStore.orValue('')).map(store, (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')])"
- name: refused_archive_keyStore
  expression: variables.chosen_archive_keyStore[0].filter(it, it != '' && !(it in variables.chosen_archive_keyStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_archive_second_objectStore
  expression: "variables.specs.map(spec, [spec.?objectStores.orValue([]).filter(store, store.name == spec.?archive.?second.?objectStore.orValue('')).map(store, (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')])"
- name: refused_archive_second_objectStore
  expression: variables.chosen_archive_second_objectStore[0].filter(it, it != '' && !(it in variables.chosen_archive_second_objectStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_archive_second_keyStore
  expression: "variables.specs.map(spec, [spec.?objectStores.orValue([]).filter(store, store.name == spec.?archive.?second.?keyStore.orValue('')).map(store, (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')])"
- name: refused_archive_second_keyStore
  expression: variables.chosen_archive_second_keyStore[0].filter(it, it != '' && !(it in variables.chosen_archive_second_keyStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_archive_zones_destination_objectStore
  expression: "variables.specs.map(spec, spec.?archive.?zones.orValue([]).map(it, spec.?objectStores.orValue([]).filter(store, store.name == it.?destination.?objectStore.orValue('')).map(store, it.name + ':' + (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')))"
- name: refused_archive_zones_destination_objectStore
  expression: variables.chosen_archive_zones_destination_objectStore[0].filter(it, it != '' && !(it in variables.chosen_archive_zones_destination_objectStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_archive_zones_keyStore
  expression: "variables.specs.map(spec, spec.?archive.?zones.orValue([]).map(it, spec.?objectStores.orValue([]).filter(store, store.name == it.?keyStore.orValue('')).map(store, it.name + ':' + (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')))"
- name: refused_archive_zones_keyStore
  expression: variables.chosen_archive_zones_keyStore[0].filter(it, it != '' && !(it in variables.chosen_archive_zones_keyStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_archive_zones_second_objectStore
  expression: "variables.specs.map(spec, spec.?archive.?zones.orValue([]).map(it, spec.?objectStores.orValue([]).filter(store, store.name == it.?second.?objectStore.orValue('')).map(store, it.name + ':' + (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')))"
- name: refused_archive_zones_second_objectStore
  expression: variables.chosen_archive_zones_second_objectStore[0].filter(it, it != '' && !(it in variables.chosen_archive_zones_second_objectStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_archive_zones_second_keyStore
  expression: "variables.specs.map(spec, spec.?archive.?zones.orValue([]).map(it, spec.?objectStores.orValue([]).filter(store, store.name == it.?second.?keyStore.orValue('')).map(store, it.name + ':' + (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')))"
- name: refused_archive_zones_second_keyStore
  expression: variables.chosen_archive_zones_second_keyStore[0].filter(it, it != '' && !(it in variables.chosen_archive_zones_second_keyStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_restoreFrom_objectStore
  expression: "variables.specs.map(spec, [spec.?objectStores.orValue([]).filter(store, store.name == spec.?restoreFrom.?objectStore.orValue('')).map(store, (store.?endpoint.hasValue() ? store.?endpoint.orValue('') + '/' : '') + store.?bucket.orValue('')).join('')])"
- name: refused_restoreFrom_objectStore
  expression: variables.chosen_restoreFrom_objectStore[0].filter(it, it != '' && !(it in variables.chosen_restoreFrom_objectStore[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_destination_s3
  expression: "variables.specs.map(spec, [(spec.?destination.?s3.?endpoint.hasValue() ? spec.?destination.?s3.?endpoint.orValue('') + '/' : '') + spec.?destination.?s3.?bucket.orValue('')])"
- name: refused_destination_s3
  expression: variables.chosen_destination_s3[0].filter(it, it != '' && !(it in variables.chosen_destination_s3[1]) && !variables.buckets.exists(one, one == '*' || it == one))
- name: chosen_outgoing_proxy_url
  expression: variables.specs.map(spec, [spec.?outgoing.?proxy.?url.orValue('')])
- name: refused_outgoing_proxy_url
  expression: variables.chosen_outgoing_proxy_url[0].filter(it, it != '' && !(it in variables.chosen_outgoing_proxy_url[1]) && !variables.outgoingEndpoints.exists(one, one == '*' || it == one || it.startsWith(one + '/')))
- name: chosen_outgoing_workloadIdentity_tokenService
  expression: variables.specs.map(spec, [spec.?outgoing.?workloadIdentity.?tokenService.orValue('')])
- name: refused_outgoing_workloadIdentity_tokenService
  expression: variables.chosen_outgoing_workloadIdentity_tokenService[0].filter(it, it != '' && !(it in variables.chosen_outgoing_workloadIdentity_tokenService[1]) && !variables.outgoingEndpoints.exists(one, one == '*' || it == one || it.startsWith(one + '/')))
- name: chosen_outgoing_kms_endpoint
  expression: variables.specs.map(spec, [spec.?outgoing.?kms.?endpoint.orValue('')])
- name: refused_outgoing_kms_endpoint
  expression: variables.chosen_outgoing_kms_endpoint[0].filter(it, it != '' && !(it in variables.chosen_outgoing_kms_endpoint[1]) && !variables.outgoingEndpoints.exists(one, one == '*' || it == one || it.startsWith(one + '/')))
- name: chosen_gateway_institutions_screening_url
  expression: "variables.specs.map(spec, spec.?gateway.?institutions.orValue([]).map(it, it.?screening.?url.hasValue() ? it.bic + ':' + it.?screening.?url.orValue('') : ''))"
- name: refused_gateway_institutions_screening_url
  expression: variables.chosen_gateway_institutions_screening_url[0].filter(it, it != '' && !(it in variables.chosen_gateway_institutions_screening_url[1]) && !variables.bankEndpoints.exists(one, one == '*' || it == one || (size(one.split('/')) == 3 && it.startsWith(one + '/'))))
- name: chosen_gateway_institutions_webhook_url
  expression: "variables.specs.map(spec, spec.?gateway.?institutions.orValue([]).map(it, it.?webhook.?url.hasValue() ? it.bic + ':' + it.?webhook.?url.orValue('') : ''))"
- name: refused_gateway_institutions_webhook_url
  expression: variables.chosen_gateway_institutions_webhook_url[0].filter(it, it != '' && !(it in variables.chosen_gateway_institutions_webhook_url[1]) && !variables.bankEndpoints.exists(one, one == '*' || it == one || (size(one.split('/')) == 3 && it.startsWith(one + '/'))))
- name: chosen_gateway_institutions_webhook_requestsUrl
  expression: "variables.specs.map(spec, spec.?gateway.?institutions.orValue([]).map(it, it.?webhook.?requestsUrl.hasValue() ? it.bic + ':' + it.?webhook.?requestsUrl.orValue('') : ''))"
- name: refused_gateway_institutions_webhook_requestsUrl
  expression: variables.chosen_gateway_institutions_webhook_requestsUrl[0].filter(it, it != '' && !(it in variables.chosen_gateway_institutions_webhook_requestsUrl[1]) && !variables.bankEndpoints.exists(one, one == '*' || it == one || (size(one.split('/')) == 3 && it.startsWith(one + '/'))))
- name: chosen_monitoring_prometheus_url
  expression: variables.specs.map(spec, [spec.?monitoring.?prometheus.?url.orValue('')])
- name: refused_monitoring_prometheus_url
  expression: variables.chosen_monitoring_prometheus_url[0].filter(it, it != '' && !(it in variables.chosen_monitoring_prometheus_url[1]) && !variables.monitoringEndpoints.exists(one, one == '*' || it == one || it.startsWith(one + '/')))
- name: chosen_monitoring_tracing_endpoint
  expression: variables.specs.map(spec, [spec.?monitoring.?tracing.?endpoint.orValue('')])
- name: refused_monitoring_tracing_endpoint
  expression: variables.chosen_monitoring_tracing_endpoint[0].filter(it, it != '' && !(it in variables.chosen_monitoring_tracing_endpoint[1]) && !variables.monitoringEndpoints.exists(one, one == '*' || it == one || it.startsWith(one + '/')))
- name: chosen_secretHeaders
  expression: "variables.specs.map(spec, [spec.?monitoring.?tracing.?headersSecretName.hasValue() ? spec.monitoring.tracing.?endpoint.orValue('') : ''])"
- name: refused_secretHeaders
  expression: variables.chosen_secretHeaders[0].filter(it, it != '' && !(it in variables.chosen_secretHeaders[1]) && !variables.endpoints.exists(one, one == '*' || it == one || it.startsWith(one + '/')))
- name: chosen_fabric_peers
  expression: variables.specs.map(spec, spec.?fabric.?peers.orValue([]))
- name: refused_fabric_peers
  expression: variables.chosen_fabric_peers[0].filter(it, it != '' && !(it in variables.chosen_fabric_peers[1]) && !variables.endpoints.exists(one, one == '*' || it == one))
- name: chosen_kafka_brokers
  expression: variables.specs.map(spec, spec.?kafka.?brokers.orValue([]))
- name: refused_kafka_brokers
  expression: variables.chosen_kafka_brokers[0].filter(it, it != '' && !(it in variables.chosen_kafka_brokers[1]) && !variables.endpoints.exists(one, one == '*' || it == one))
- name: chosen_clusterIssuers
  expression: "variables.specs.map(spec, [spec.?tls.?issuerRef.?kind.orValue('') == 'ClusterIssuer' ? spec.tls.issuerRef.name : ''])"
- name: refused_clusterIssuers
  expression: variables.chosen_clusterIssuers[0].filter(it, it != '' && !(it in variables.chosen_clusterIssuers[1]) && !variables.clusterIssuers.exists(one, one == '*' || it == one))
- name: chosen_audiences
  expression: variables.specs.map(spec, [spec.?outgoing.?workloadIdentity.?audience.orValue('')])
- name: refused_audiences
  expression: variables.chosen_audiences[0].filter(it, it != '' && !(it in variables.chosen_audiences[1]) && !variables.audiences.exists(one, one == '*' || it == one))
- name: chosen_checkpoints_podTemplate_annotations
  expression: variables.specs.map(spec, spec.?checkpoints.?podTemplate.?annotations.orValue({}).map(key, key + '=' + spec.?checkpoints.?podTemplate.?annotations.orValue({})[key]))
- name: refused_checkpoints_podTemplate_annotations
  expression: variables.chosen_checkpoints_podTemplate_annotations[0].filter(it, it != '' && !(it in variables.chosen_checkpoints_podTemplate_annotations[1]) && !variables.podAnnotations.exists(one, one == '*' || it.startsWith(one + '=') || it.startsWith(one + '/')))
- name: chosen_archive_podTemplate_annotations
  expression: variables.specs.map(spec, spec.?archive.?podTemplate.?annotations.orValue({}).map(key, key + '=' + spec.?archive.?podTemplate.?annotations.orValue({})[key]))
- name: refused_archive_podTemplate_annotations
  expression: variables.chosen_archive_podTemplate_annotations[0].filter(it, it != '' && !(it in variables.chosen_archive_podTemplate_annotations[1]) && !variables.podAnnotations.exists(one, one == '*' || it.startsWith(one + '=') || it.startsWith(one + '/')))
- name: chosen_podTemplate_annotations
  expression: variables.specs.map(spec, spec.?podTemplate.?annotations.orValue({}).map(key, key + '=' + spec.?podTemplate.?annotations.orValue({})[key]))
- name: refused_podTemplate_annotations
  expression: variables.chosen_podTemplate_annotations[0].filter(it, it != '' && !(it in variables.chosen_podTemplate_annotations[1]) && !variables.podAnnotations.exists(one, one == '*' || it.startsWith(one + '=') || it.startsWith(one + '/')))
- name: chosen_inheritedMetadata_annotations
  expression: variables.specs.map(spec, spec.?inheritedMetadata.?annotations.orValue({}).map(key, key + '=' + spec.?inheritedMetadata.?annotations.orValue({})[key]))
- name: refused_inheritedMetadata_annotations
  expression: variables.chosen_inheritedMetadata_annotations[0].filter(it, it != '' && !(it in variables.chosen_inheritedMetadata_annotations[1]) && !variables.podAnnotations.exists(one, one == '*' || it.startsWith(one + '=') || it.startsWith(one + '/')))
- name: chosen_gateway_podTemplate_annotations
  expression: variables.specs.map(spec, spec.?gateway.?podTemplate.?annotations.orValue({}).map(key, key + '=' + spec.?gateway.?podTemplate.?annotations.orValue({})[key]))
- name: refused_gateway_podTemplate_annotations
  expression: variables.chosen_gateway_podTemplate_annotations[0].filter(it, it != '' && !(it in variables.chosen_gateway_podTemplate_annotations[1]) && !variables.podAnnotations.exists(one, one == '*' || it.startsWith(one + '=') || it.startsWith(one + '/')))
- name: mustAsk
  expression: variables.specs[0] != variables.specs[1] && !authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed()
- name: namedSecret
  expression: variables.specs.map(spec, [spec.?authority.?keySecretName.orValue('')].filter(name, name != '').map(name, 'authority.keySecretName=' + name) + [spec.?storage.?wrappingKeySecretName.orValue('')].filter(name, name != '').map(name, 'storage.wrappingKeySecretName=' + name) + spec.?imagePullSecrets.orValue([]).map(it, it.?name.orValue('')).filter(name, name != '').map(name, 'imagePullSecrets[].name=' + name) + [spec.?monitoring.?tracing.?headersSecretName.orValue('')].filter(name, name != '').map(name, 'monitoring.tracing.headersSecretName=' + name) + [spec.?gateway.?tls.?secretName.orValue('')].filter(name, name != '').map(name, 'gateway.tls.secretName=' + name) + spec.?gateway.?groups.orValue([]).map(it, it.?tls.?secretName.orValue('')).filter(name, name != '').map(name, 'gateway.groups[].tls.secretName=' + name) + spec.?gateway.?institutions.orValue([]).map(it, it.?screening.?secretName.orValue('')).filter(name, name != '').map(name, 'gateway.institutions[].screening.secretName=' + name) + spec.?outgoing.?trustedAuthorities.orValue([]).map(it, it.?secretName.orValue('')).filter(name, name != '').map(name, 'outgoing.trustedAuthorities[].secretName=' + name) + [spec.?outgoing.?proxy.?credentialsSecret.orValue('')].filter(name, name != '').map(name, 'outgoing.proxy.credentialsSecret=' + name) + spec.?objectStores.orValue([]).map(it, it.?credentialsSecret.orValue('')).filter(name, name != '').map(name, 'objectStores[].credentialsSecret=' + name) + [spec.?destination.?s3.?credentialsSecret.orValue('')].filter(name, name != '').map(name, 'destination.s3.credentialsSecret=' + name) + [spec.?credentialsSecret.orValue('')].filter(name, name != '').map(name, 'credentialsSecret=' + name) + [spec.?caSecret.orValue('')].filter(name, name != '').map(name, 'caSecret=' + name) + [spec.?keySecret.orValue('')].filter(name, name != '').map(name, 'keySecret=' + name))
- name: askedSecret
  expression: variables.namedSecret[0].filter(it, object.kind != 'ValidatorSwarm' || !(it in variables.namedSecret[1]))
- name: namedServiceAccount
  expression: variables.specs.map(spec, spec.?archive.?zones.orValue([]).map(it, it.?serviceAccountName.orValue('')).filter(name, name != '').map(name, 'archive.zones[].serviceAccountName=' + name) + [spec.?podTemplate.?serviceAccountName.orValue('')].filter(name, name != '').map(name, 'podTemplate.serviceAccountName=' + name) + [spec.?gateway.?podTemplate.?serviceAccountName.orValue('')].filter(name, name != '').map(name, 'gateway.podTemplate.serviceAccountName=' + name) + [spec.?archive.?podTemplate.?serviceAccountName.orValue('')].filter(name, name != '').map(name, 'archive.podTemplate.serviceAccountName=' + name) + [spec.?checkpoints.?podTemplate.?serviceAccountName.orValue('')].filter(name, name != '').map(name, 'checkpoints.podTemplate.serviceAccountName=' + name))
- name: askedServiceAccount
  expression: variables.namedServiceAccount[0].filter(it, object.kind != 'ValidatorSwarm' || !(it in variables.namedServiceAccount[1]))
- name: namedPriorityClass
  expression: variables.specs.map(spec, [spec.?podTemplate.?priorityClassName.orValue('')].filter(name, name != '').map(name, 'podTemplate.priorityClassName=' + name) + [spec.?gateway.?podTemplate.?priorityClassName.orValue('')].filter(name, name != '').map(name, 'gateway.podTemplate.priorityClassName=' + name) + [spec.?archive.?podTemplate.?priorityClassName.orValue('')].filter(name, name != '').map(name, 'archive.podTemplate.priorityClassName=' + name) + [spec.?checkpoints.?podTemplate.?priorityClassName.orValue('')].filter(name, name != '').map(name, 'checkpoints.podTemplate.priorityClassName=' + name))
- name: askedPriorityClass
  expression: variables.namedPriorityClass[0].filter(it, object.kind != 'ValidatorSwarm' || !(it in variables.namedPriorityClass[1]))
- name: namedPersistentVolumeClaim
  expression: variables.specs.map(spec, [spec.?provingKeysClaim.orValue('')].filter(name, name != '').map(name, 'provingKeysClaim=' + name))
- name: askedPersistentVolumeClaim
  expression: variables.namedPersistentVolumeClaim[0].filter(it, object.kind != 'ValidatorSwarm' || !(it in variables.namedPersistentVolumeClaim[1]))
{{- end }}
{{- define "validator-swarm.choices.validations" -}}
- expression: size(variables.refused_repositories) == 0
  messageExpression: "variables.refused_repositories[0].split('=')[0] + ' is not allowed: an image runs with the keys of the swarm. The administrator of the operator can add it to imagePolicy.repositories.'"
- expression: size(variables.refused_checkpoints_podTemplate_sidecars) == 0
  messageExpression: "variables.refused_checkpoints_podTemplate_sidecars[0].split('=')[0] + ' is not allowed: a sidecar runs in the network of the swarm. The administrator of the operator can add it to imagePolicy.repositories.'"
- expression: size(variables.refused_archive_podTemplate_sidecars) == 0
  messageExpression: "variables.refused_archive_podTemplate_sidecars[0].split('=')[0] + ' is not allowed: a sidecar runs in the network of the swarm. The administrator of the operator can add it to imagePolicy.repositories.'"
- expression: size(variables.refused_podTemplate_sidecars) == 0
  messageExpression: "variables.refused_podTemplate_sidecars[0].split('=')[0] + ' is not allowed: a sidecar runs in the network of the swarm. The administrator of the operator can add it to imagePolicy.repositories.'"
- expression: size(variables.refused_gateway_podTemplate_sidecars) == 0
  messageExpression: "variables.refused_gateway_podTemplate_sidecars[0].split('=')[0] + ' is not allowed: a sidecar runs in the network of the swarm. The administrator of the operator can add it to imagePolicy.repositories.'"
- expression: size(variables.refused_checkpoints_destination_objectStore) == 0
  messageExpression: "variables.refused_checkpoints_destination_objectStore[0].split('=')[0] + ' is not allowed: spec.checkpoints.destination.objectStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_archive_destination_objectStore) == 0
  messageExpression: "variables.refused_archive_destination_objectStore[0].split('=')[0] + ' is not allowed: spec.archive.destination.objectStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_archive_keyStore) == 0
  messageExpression: "variables.refused_archive_keyStore[0].split('=')[0] + ' is not allowed: spec.archive.keyStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_archive_second_objectStore) == 0
  messageExpression: "variables.refused_archive_second_objectStore[0].split('=')[0] + ' is not allowed: spec.archive.second.objectStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_archive_second_keyStore) == 0
  messageExpression: "variables.refused_archive_second_keyStore[0].split('=')[0] + ' is not allowed: spec.archive.second.keyStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_archive_zones_destination_objectStore) == 0
  messageExpression: "variables.refused_archive_zones_destination_objectStore[0].split('=')[0] + ' is not allowed: spec.archive.zones[].destination.objectStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_archive_zones_keyStore) == 0
  messageExpression: "variables.refused_archive_zones_keyStore[0].split('=')[0] + ' is not allowed: spec.archive.zones[].keyStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_archive_zones_second_objectStore) == 0
  messageExpression: "variables.refused_archive_zones_second_objectStore[0].split('=')[0] + ' is not allowed: spec.archive.zones[].second.objectStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_archive_zones_second_keyStore) == 0
  messageExpression: "variables.refused_archive_zones_second_keyStore[0].split('=')[0] + ' is not allowed: spec.archive.zones[].second.keyStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_restoreFrom_objectStore) == 0
  messageExpression: "variables.refused_restoreFrom_objectStore[0].split('=')[0] + ' is not allowed: spec.restoreFrom.objectStore entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_destination_s3) == 0
  messageExpression: "variables.refused_destination_s3[0].split('=')[0] + ' is not allowed: spec.destination.s3 entrusts the records of the swarm to that bucket. The administrator of the operator can add it to editorPolicy.buckets.'"
- expression: size(variables.refused_outgoing_proxy_url) == 0
  messageExpression: "variables.refused_outgoing_proxy_url[0].split('=')[0] + ' is not allowed: spec.outgoing.proxy.url makes the swarm send data to that host. The administrator of the operator can add it to editorPolicy.outgoingEndpoints.'"
- expression: size(variables.refused_outgoing_workloadIdentity_tokenService) == 0
  messageExpression: "variables.refused_outgoing_workloadIdentity_tokenService[0].split('=')[0] + ' is not allowed: spec.outgoing.workloadIdentity.tokenService makes the swarm send data to that host. The administrator of the operator can add it to editorPolicy.outgoingEndpoints.'"
- expression: size(variables.refused_outgoing_kms_endpoint) == 0
  messageExpression: "variables.refused_outgoing_kms_endpoint[0].split('=')[0] + ' is not allowed: spec.outgoing.kms.endpoint makes the swarm send data to that host. The administrator of the operator can add it to editorPolicy.outgoingEndpoints.'"
- expression: size(variables.refused_gateway_institutions_screening_url) == 0
  messageExpression: "variables.refused_gateway_institutions_screening_url[0].split('=')[0] + ' is not allowed: spec.gateway.institutions[].screening.url receives the payments of that bank. The administrator of the operator can add it to editorPolicy.bankEndpoints.'"
- expression: size(variables.refused_gateway_institutions_webhook_url) == 0
  messageExpression: "variables.refused_gateway_institutions_webhook_url[0].split('=')[0] + ' is not allowed: spec.gateway.institutions[].webhook.url receives the payments of that bank. The administrator of the operator can add it to editorPolicy.bankEndpoints.'"
- expression: size(variables.refused_gateway_institutions_webhook_requestsUrl) == 0
  messageExpression: "variables.refused_gateway_institutions_webhook_requestsUrl[0].split('=')[0] + ' is not allowed: spec.gateway.institutions[].webhook.requestsUrl receives the payments of that bank. The administrator of the operator can add it to editorPolicy.bankEndpoints.'"
- expression: size(variables.refused_monitoring_prometheus_url) == 0
  messageExpression: "variables.refused_monitoring_prometheus_url[0].split('=')[0] + ' is not allowed: spec.monitoring.prometheus.url makes the swarm send data to that host. The administrator of the operator can add it to editorPolicy.monitoringEndpoints.'"
- expression: size(variables.refused_monitoring_tracing_endpoint) == 0
  messageExpression: "variables.refused_monitoring_tracing_endpoint[0].split('=')[0] + ' is not allowed: spec.monitoring.tracing.endpoint makes the swarm send data to that host. The administrator of the operator can add it to editorPolicy.monitoringEndpoints.'"
- expression: size(variables.refused_secretHeaders) == 0
  messageExpression: "variables.refused_secretHeaders[0].split('=')[0] + ' is not allowed: it would receive the headers in a Secret. The administrator of the operator can add it to editorPolicy.endpoints.'"
- expression: size(variables.refused_fabric_peers) == 0
  messageExpression: "variables.refused_fabric_peers[0].split('=')[0] + ' is not allowed: spec.fabric.peers makes the swarm send data to that host. The administrator of the operator can add it to editorPolicy.endpoints.'"
- expression: size(variables.refused_kafka_brokers) == 0
  messageExpression: "variables.refused_kafka_brokers[0].split('=')[0] + ' is not allowed: spec.kafka.brokers makes the swarm send data to that host. The administrator of the operator can add it to editorPolicy.endpoints.'"
- expression: size(variables.refused_clusterIssuers) == 0
  messageExpression: "variables.refused_clusterIssuers[0].split('=')[0] + ' is not allowed: other tenants might get certificates in the name of a bank from this issuer. The administrator of the operator can add it to editorPolicy.clusterIssuers.'"
- expression: size(variables.refused_audiences) == 0
  messageExpression: "variables.refused_audiences[0].split('=')[0] + ' is not allowed: pods would get tokens that this audience accepts, which may be the API server. The administrator of the operator can add it to editorPolicy.audiences.'"
- expression: size(variables.refused_checkpoints_podTemplate_annotations) == 0
  messageExpression: "variables.refused_checkpoints_podTemplate_annotations[0].split('=')[0] + ' is not allowed: some annotations make other programs of a cluster mount or copy Secrets. The administrator of the operator can add it to editorPolicy.podAnnotations.'"
- expression: size(variables.refused_archive_podTemplate_annotations) == 0
  messageExpression: "variables.refused_archive_podTemplate_annotations[0].split('=')[0] + ' is not allowed: some annotations make other programs of a cluster mount or copy Secrets. The administrator of the operator can add it to editorPolicy.podAnnotations.'"
- expression: size(variables.refused_podTemplate_annotations) == 0
  messageExpression: "variables.refused_podTemplate_annotations[0].split('=')[0] + ' is not allowed: some annotations make other programs of a cluster mount or copy Secrets. The administrator of the operator can add it to editorPolicy.podAnnotations.'"
- expression: size(variables.refused_inheritedMetadata_annotations) == 0
  messageExpression: "variables.refused_inheritedMetadata_annotations[0].split('=')[0] + ' is not allowed: some annotations make other programs of a cluster mount or copy Secrets. The administrator of the operator can add it to editorPolicy.podAnnotations.'"
- expression: size(variables.refused_gateway_podTemplate_annotations) == 0
  messageExpression: "variables.refused_gateway_podTemplate_annotations[0].split('=')[0] + ' is not allowed: some annotations make other programs of a cluster mount or copy Secrets. The administrator of the operator can add it to editorPolicy.podAnnotations.'"
- expression: size(variables.askedSecret) <= 0 || !variables.mustAsk || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[0].split('=')[1]).check('use').allowed() || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[0].split('=')[1]).check('get').allowed()
  messageExpression: "'spec.' + variables.askedSecret[0].split('=')[0] + ': you may not use the Secret ' + variables.askedSecret[0].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedSecret) <= 1 || !variables.mustAsk || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[1].split('=')[1]).check('use').allowed() || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[1].split('=')[1]).check('get').allowed()
  messageExpression: "'spec.' + variables.askedSecret[1].split('=')[0] + ': you may not use the Secret ' + variables.askedSecret[1].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedSecret) <= 2 || !variables.mustAsk || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[2].split('=')[1]).check('use').allowed() || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[2].split('=')[1]).check('get').allowed()
  messageExpression: "'spec.' + variables.askedSecret[2].split('=')[0] + ': you may not use the Secret ' + variables.askedSecret[2].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedSecret) <= 3 || !variables.mustAsk || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[3].split('=')[1]).check('use').allowed() || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[3].split('=')[1]).check('get').allowed()
  messageExpression: "'spec.' + variables.askedSecret[3].split('=')[0] + ': you may not use the Secret ' + variables.askedSecret[3].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedSecret) <= 4 || !variables.mustAsk || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[4].split('=')[1]).check('use').allowed() || authorizer.group('').resource('secrets').namespace(request.namespace).name(variables.askedSecret[4].split('=')[1]).check('get').allowed()
  messageExpression: "'spec.' + variables.askedSecret[4].split('=')[0] + ': you may not use the Secret ' + variables.askedSecret[4].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedSecret) <= 5 || !variables.mustAsk || authorizer.group('').resource('secrets').namespace(request.namespace).check('use').allowed() || authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()
  messageExpression: "'One change can name at most 5 further objects of the kind Secret, unless you may use all in the namespace. Add them in several steps.'"
- expression: size(variables.askedServiceAccount) <= 0 || !variables.mustAsk || authorizer.group('').resource('serviceaccounts').namespace(request.namespace).name(variables.askedServiceAccount[0].split('=')[1]).check('use').allowed()
  messageExpression: "'spec.' + variables.askedServiceAccount[0].split('=')[0] + ': you may not use the ServiceAccount ' + variables.askedServiceAccount[0].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedServiceAccount) <= 1 || !variables.mustAsk || authorizer.group('').resource('serviceaccounts').namespace(request.namespace).name(variables.askedServiceAccount[1].split('=')[1]).check('use').allowed()
  messageExpression: "'spec.' + variables.askedServiceAccount[1].split('=')[0] + ': you may not use the ServiceAccount ' + variables.askedServiceAccount[1].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedServiceAccount) <= 2 || !variables.mustAsk || authorizer.group('').resource('serviceaccounts').namespace(request.namespace).name(variables.askedServiceAccount[2].split('=')[1]).check('use').allowed()
  messageExpression: "'spec.' + variables.askedServiceAccount[2].split('=')[0] + ': you may not use the ServiceAccount ' + variables.askedServiceAccount[2].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedServiceAccount) <= 3 || !variables.mustAsk || authorizer.group('').resource('serviceaccounts').namespace(request.namespace).name(variables.askedServiceAccount[3].split('=')[1]).check('use').allowed()
  messageExpression: "'spec.' + variables.askedServiceAccount[3].split('=')[0] + ': you may not use the ServiceAccount ' + variables.askedServiceAccount[3].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedServiceAccount) <= 4 || !variables.mustAsk || authorizer.group('').resource('serviceaccounts').namespace(request.namespace).check('use').allowed()
  messageExpression: "'One change can name at most 4 further objects of the kind ServiceAccount, unless you may use all in the namespace. Add them in several steps.'"
- expression: size(variables.askedPriorityClass) <= 0 || !variables.mustAsk || authorizer.group('scheduling.k8s.io').resource('priorityclasses').namespace(request.namespace).name(variables.askedPriorityClass[0].split('=')[1]).check('use').allowed()
  messageExpression: "'spec.' + variables.askedPriorityClass[0].split('=')[0] + ': you may not use the PriorityClass ' + variables.askedPriorityClass[0].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedPriorityClass) <= 1 || !variables.mustAsk || authorizer.group('scheduling.k8s.io').resource('priorityclasses').namespace(request.namespace).name(variables.askedPriorityClass[1].split('=')[1]).check('use').allowed()
  messageExpression: "'spec.' + variables.askedPriorityClass[1].split('=')[0] + ': you may not use the PriorityClass ' + variables.askedPriorityClass[1].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedPriorityClass) <= 2 || !variables.mustAsk || authorizer.group('scheduling.k8s.io').resource('priorityclasses').namespace(request.namespace).name(variables.askedPriorityClass[2].split('=')[1]).check('use').allowed()
  messageExpression: "'spec.' + variables.askedPriorityClass[2].split('=')[0] + ': you may not use the PriorityClass ' + variables.askedPriorityClass[2].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedPriorityClass) <= 3 || !variables.mustAsk || authorizer.group('scheduling.k8s.io').resource('priorityclasses').namespace(request.namespace).name(variables.askedPriorityClass[3].split('=')[1]).check('use').allowed()
  messageExpression: "'spec.' + variables.askedPriorityClass[3].split('=')[0] + ': you may not use the PriorityClass ' + variables.askedPriorityClass[3].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedPriorityClass) <= 4 || !variables.mustAsk || authorizer.group('scheduling.k8s.io').resource('priorityclasses').namespace(request.namespace).check('use').allowed()
  messageExpression: "'One change can name at most 4 further objects of the kind PriorityClass, unless you may use all in the namespace. Add them in several steps.'"
- expression: size(variables.askedPersistentVolumeClaim) <= 0 || !variables.mustAsk || authorizer.group('').resource('persistentvolumeclaims').namespace(request.namespace).name(variables.askedPersistentVolumeClaim[0].split('=')[1]).check('use').allowed()
  messageExpression: "'spec.' + variables.askedPersistentVolumeClaim[0].split('=')[0] + ': you may not use the PersistentVolumeClaim ' + variables.askedPersistentVolumeClaim[0].split('=')[1] + '. An administrator of the namespace can grant you the verb use on it.'"
- expression: size(variables.askedPersistentVolumeClaim) <= 1 || !variables.mustAsk || authorizer.group('').resource('persistentvolumeclaims').namespace(request.namespace).check('use').allowed()
  messageExpression: "'One change can name at most 1 further objects of the kind PersistentVolumeClaim, unless you may use all in the namespace. Add them in several steps.'"
- expression: "!(request.?subResource.orValue('') == 'status') || authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed()"
  messageExpression: "'Only the operator writes a status, because it decides what pods run. Change the spec instead.'"
{{- end }}
