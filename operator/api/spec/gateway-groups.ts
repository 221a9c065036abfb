/** Groups of gateways, each of which serves some banks at an address of its own (docs/operations/gateway-groups.md). */
import { z } from "zod";
import { anyText, integer, listMap, objectName, text } from "./schema-field-builders.ts";
import { serviceFields, withServiceRules } from "./service.ts";

export const maxGatewayGroups = 100;
/** A validator takes 64 connections under one certificate, and an update needs some beside those that it replaces. */
export const maxGatewayReplicas = 50;
/**
 * Of all groups together. Every gateway has a connection and a stream to every validator, which takes 2,048 of each.
 * The others are left for updates, autoscalers and other sites.
 */
export const maxGroupedReplicas = 1_000;
export const defaultGatewayReplicas = 2;

/** Stands for the gateways of the banks that are in no group, in the status and in metrics. */
export const defaultGroup = "default";

/**
 * With the longest name of a swarm, `<swarm>-gateway-<group>` has the 63 characters that a Service may have. Without
 * dashes it is never the name of a seat.
 */
export const groupName = () =>
  text(/^[a-z][a-z0-9]{0,13}$/, 14, "must be at most 14 lower-case letters and digits, and start with a letter");

const gatewayGroup = z.strictObject({
  name: groupName().meta({
    description: "Its Deployment and Service are named `<swarm>-gateway-<name>`. Neither `default` nor `green`.",
  }),
  replicas: integer(0, maxGatewayReplicas)
    .default(defaultGatewayReplicas)
    .meta({ description: "Number of its gateways. None runs while the group has no bank." }),
  service: withServiceRules(z.strictObject(serviceFields("Type of the group's Service.")))
    .prefault({})
    .meta({ description: "How the group's banks reach it, on the ports 8443 and 8444." }),
  tls: z
    .strictObject({ secretName: objectName().meta({ description: "Secret of type kubernetes.io/tls." }) })
    .optional()
    .meta({ description: "Certificate that the group presents to its banks. Default: its own, from `spec.tls`." }),
});

/** `spec.gateway.groups`. */
export const gatewayGroups = listMap(gatewayGroup, ["name"], maxGatewayGroups)
  .optional()
  .meta({
    description: `Further sets of gateways, each with the keys and payments of only those \`institutions\` that name it (docs/operations/gateway-groups.md). Together they have at most ${maxGroupedReplicas} replicas.`,
  });

const count = (description: string) => z.int().min(0).meta({ description });

const gatewayGroupStatus = z.strictObject({
  name: anyText(14).meta({
    description: "Name of the group, or `default` for the gateways of the banks that are in none.",
  }),
  banks: count("Number of banks that it serves."),
  replicas: count("Gateways that the spec or an autoscaler asks for."),
  readyReplicas: count("Gateways that take payments."),
  address: anyText(253).optional().meta({ description: "Address of its load balancer." }),
});
export type GatewayGroupStatus = z.infer<typeof gatewayGroupStatus>;

/** `status.gatewayGroups`. */
export const gatewayGroupsStatus = listMap(gatewayGroupStatus, ["name"], maxGatewayGroups + 1)
  .optional()
  .meta({ description: "The groups of gateways. Unset while the spec has none." });
