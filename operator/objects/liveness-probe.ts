/**
 * Returns a probe that restarts a container whose `/healthz`, on the named port, has failed for a minute. A restart
 * costs an overloaded process more CPU and moves its load to the others, so a slow response must pass: with a timeout
 * of 2 s, an upgrade on busy nodes became a restart loop of most validators.
 */
export const livenessProbe = (port: string) => ({
  httpGet: { path: "/healthz", port },
  initialDelaySeconds: 10,
  periodSeconds: 15,
  timeoutSeconds: 15,
  failureThreshold: 4,
});

/**
 * Returns the probes of a program that listens only once it has started, which may take long: it replays a journal, or
 * waits for a key's device. It gets an hour for that, and the liveness probe begins afterwards.
 */
export const probesAfterStart = (port: string) => ({
  startupProbe: { httpGet: { path: "/healthz", port }, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 3_600 },
  livenessProbe: livenessProbe(port),
});
