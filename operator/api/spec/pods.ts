/** Settings of pods: images, resources, labels, security. */

import { z } from "zod";
import { integer, listMap, objectName, quantityOrNumber, text } from "./schema-field-builders.ts";

/** Reference to a container image; on the devnet, the digest of a program bundle. */
export const image = () =>
  text(
    /^[a-zA-Z0-9][a-zA-Z0-9._:/-]*(@sha256:[0-9a-f]{64})?$/,
    512,
    "must be an image reference such as registry.example.org/validator@sha256:… with a digest of 64 hexadecimal digits",
  );

const amounts = (byPattern: boolean) =>
  z
    .strictObject({
      cpu: quantityOrNumber(byPattern).optional().meta({ description: "CPU cores, such as 500m or 2." }),
      memory: quantityOrNumber(byPattern).optional().meta({ description: "Memory in bytes, such as 2Gi." }),
    })
    .prefault({});

/** Requests and limits of a container; see `quantityOrNumber` for `byPattern`. */
export const resources = (byPattern = false) =>
  z
    .strictObject({
      requests: amounts(byPattern).meta({ description: "Resources that the scheduler reserves." }),
      limits: amounts(byPattern).meta({
        description: "Resources that the container may not exceed. Default: no limit.",
      }),
    })
    .prefault({});

/** `spec.imagePullSecrets`. */
export const imagePullSecrets = listMap(
  z.strictObject({ name: objectName().meta({ description: "Name of the Secret." }) }),
  ["name"],
  16,
).default([]);

/**
 * `spec.security`. Restricted Pod Security, a read-only root and the absence of a service-account token cannot be
 * changed.
 */
export const security = z
  .strictObject({
    runAsUser: integer(1, 2_147_483_647).optional().meta({
      description: "User ID of the pods, never root. Default: the cluster's choice, otherwise the image's (65532).",
    }),
    fsGroup: integer(1, 2_147_483_647).nullable().default(65_532).meta({
      description: "Group ID that owns the volumes. null: the cluster chooses it, as OpenShift requires.",
    }),
    networkPolicy: z
      .boolean()
      .default(true)
      .meta({ description: "Whether only members, gateways and the operator can connect to validators." }),
  })
  .prefault({});
