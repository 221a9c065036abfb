/** Restrictions of every pod of a swarm: the `restricted` Pod Security Standard, and no service-account token. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";

/** Fields of a pod's spec. The account is the one of the namespace that is called `default` when it is undefined. */
export function restrictedPod(
  { podTemplate, imagePullSecrets, security }: ValidatorSwarmSpec,
  serviceAccountName: string | undefined,
) {
  const { priorityClassName } = podTemplate;
  const { runAsUser, fsGroup } = security;
  return {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    ...(serviceAccountName === undefined ? {} : { serviceAccountName }),
    ...(priorityClassName === undefined ? {} : { priorityClassName }),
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

/** Scheduling fields of a pod that is bound to no region. */
export const schedulingFields = ({
  nodeSelector,
  affinity,
  tolerations,
}: Pick<ValidatorSwarmSpec["gateway"], "nodeSelector" | "affinity" | "tolerations">) => ({
  nodeSelector,
  ...(affinity === undefined ? {} : { affinity }),
  tolerations,
});

/** A container's `securityContext`. */
export const restrictedContainer = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ["ALL"] },
};
