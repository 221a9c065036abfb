/** Restrictions of every pod of a swarm: the `restricted` Pod Security Standard, and no service-account token. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";

/** The fields of a swarm's spec that all its pods share. */
export type PodAccess = Pick<ValidatorSwarmSpec, "imagePullSecrets" | "security">;

/** Fields of a pod's spec. */
export function restrictedPod({ imagePullSecrets, security }: PodAccess) {
  const { runAsUser, fsGroup } = security;
  return {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    ...(imagePullSecrets.length > 0 ? { imagePullSecrets } : {}),
    securityContext: {
      runAsNonRoot: true,
      ...(runAsUser === undefined ? {} : { runAsUser }),
      ...(fsGroup === null ? {} : { fsGroup }),
      fsGroupChangePolicy: "OnRootMismatch",
      seccompProfile: { type: "RuntimeDefault" },
    },
  };
}

/** A container's `securityContext`. */
export const restrictedContainer = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ["ALL"] },
};
