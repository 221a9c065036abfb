{{- $name := include "validator-swarm.name" . }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "validator-swarm.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "validator-swarm.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "validator-swarm.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- $own := dict "kubectl.kubernetes.io/default-container" "operator" }}
        {{- merge $own (.Values.podAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ $name }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      # The operator finishes its work within 20 s, and then releases the lease.
      terminationGracePeriodSeconds: 30
      securityContext:
        {{- include "validator-swarm.podSecurity" . | nindent 8 }}
      containers:
        - name: operator
          image: {{ include "validator-swarm.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - node
            - --disable-sigusr1
            - /app/operator.mjs
          {{- if or .Values.namespaces .Values.certificateSecret }}
          args:
            {{- range .Values.namespaces }}
            - --namespace
            - {{ . | quote }}
            {{- end }}
            {{- if .Values.certificateSecret }}
            - --validator-ca
            - /certificates/ca.crt
            - --validator-cert
            - /certificates/tls.crt
            - --validator-key
            - /certificates/tls.key
            {{- end }}
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: SWARM_IMAGE
              value: {{ include "validator-swarm.image" . | quote }}
            - name: SWARM_EXTENSIONS_IMAGE
              value: {{ include "validator-swarm.extensionsImage" . | quote }}
            {{- with .Values.editorPolicy.bankEndpoints }}
            - name: SWARM_BANK_ENDPOINTS
              value: {{ join " " . | quote }}
            {{- end }}
            - name: SWARM_LEASE_NAME
              value: {{ .Values.leaseName | default $name | quote }}
            - name: SWARM_LOG_LEVEL
              value: {{ .Values.logLevel }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: health
              containerPort: 8081
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 2
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            initialDelaySeconds: 10
            periodSeconds: 15
            timeoutSeconds: 15
            failureThreshold: 4
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            {{- include "validator-swarm.containerSecurity" . | nindent 12 }}
          {{- if .Values.certificateSecret }}
          volumeMounts:
            - name: certificates
              mountPath: /certificates
              readOnly: true
          {{- end }}
      {{- with .Values.certificateSecret }}
      volumes:
        - name: certificates
          secret:
            secretName: {{ . | quote }}
      {{- end }}
      {{- range $field := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" }}
      {{- with index $.Values $field }}
      {{ $field }}:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
{{- if gt (int .Values.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "validator-swarm.labels" . | nindent 4 }}
spec:
  minAvailable: 1
  selector:
    matchLabels:
      {{- include "validator-swarm.selector" . | nindent 6 }}
{{- end }}
