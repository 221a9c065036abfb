/** `spec` of a ValidatorSwarm, with its parts in reading order. */

import { z } from "zod";
import { maxMembers } from "../../../protocol/ledger/state/membership/seat-limits.ts";
import { archive } from "./archive.ts";
import { consensus } from "./consensus.ts";
import { audit, exposure, gateway, monitoring, tls } from "./exposure-gateway-monitoring.ts";
import { genesis } from "./genesis.ts";
import { links } from "./links.ts";
import { objectStores } from "./object-stores.ts";
import { outgoing } from "./outgoing.ts";
import { inheritedMetadata, validatorPodTemplate } from "./pod-template.ts";
import { image, imagePullSecrets, security } from "./pods.ts";
import { placement, regions } from "./regions.ts";
import { canary, rollout } from "./rollout.ts";
import { integer, listMap, objectName } from "./schema-field-builders.ts";
import { site } from "./site.ts";
import { capacity, checkpoints, cronSchedule, restoreFrom, storage } from "./storage.ts";

/** `spec.authority`. It is not part of genesis, because keys are replaced during the life of a chain. */
const authority = z
  .strictObject({
    keySecretName: objectName().optional().meta({
      description:
        "Secret whose `key` is the ed25519 seed with which the operator signs transactions. This key governs validators, never money. Default: `<swarm>-governance`.",
    }),
  })
  .prefault({});

/** `spec.autoscaling`. */
const autoscaling = z.strictObject({
  minSeats: integer(1, maxMembers).meta({ description: "Minimum that `replicas` may be set to." }),
  maxSeats: integer(1, maxMembers).meta({ description: "Maximum that `replicas` may be set to." }),
});

const maintenanceWindow = z.strictObject({
  schedule: cronSchedule().meta({ description: "When the window opens, as five cron fields in UTC." }),
  durationSeconds: integer(600, 604_800).meta({ description: "How long the window is open, seconds." }),
});

/** `spec.disruption`. */
const disruption = z
  .strictObject({
    allowSettlementPause: z.boolean().default(false).meta({
      description:
        "Whether the operator may leave a required region without a vote for a time. Settlement then waits until the region is back, or degraded on chain.",
    }),
    identityTimeoutSeconds: integer(30, 86_400).default(300).meta({
      description: "How long an identity may be unreachable before the operator replaces it permanently, seconds.",
    }),
    maintenanceWindows: listMap(maintenanceWindow, ["schedule"], 7).default([]).meta({
      description:
        "When the operator may restart voting validators for a new revision, and move seats to a green fleet. Repairs, drains, scaling and commands issued with `swarm` do not wait for a window. If empty, at any time.",
    }),
  })
  .prefault({});

/** The schema of the spec; rules about several fields are in `rules/`. */
export const spec = z.strictObject({
  image: image().optional().meta({
    description:
      "Container image of the swarm's pods; on the devnet, the digest of a program bundle. If unset, a new swarm takes the operator's own image, and a running one keeps `status.image`.",
  }),
  protocolVersion: integer(1, 1_000).default(1).meta({
    description:
      "Version of the rules by which payments are executed. The chain starts with it; later, governance can only raise it, at a chosen height.",
  }),
  faultModel: z.enum(["Byzantine", "Crash"]).default("Byzantine").meta({
    description:
      "How members may fail. Byzantine: in any way, even by sending false data; F = ⌊(W−1)/3⌋ of the total power W. Crash: only by stopping; F = ⌊(W−1)/2⌋.",
  }),
  replicas: integer(1, maxMembers).meta({
    description: "Number of seats that the operator runs, spread over the regions.",
  }),
  regions: regions.meta({
    description: "Regions of the seats. Seats are assigned to them round robin, in this order.",
  }),
  placement: placement.meta({ description: "Failures that the layout of the seats must survive." }),
  genesis: genesis.prefault({}).meta({
    description:
      "Institutions, accounts and governance with which the chain starts. Later changes go through governance. With `site`, list only the site's own institutions and their delegate.",
  }),
  authority: authority.meta({ description: "The operator's key on chain." }),
  trialKeys: z.boolean().default(false).meta({
    description:
      "Whether the operator generates the keys that a new swarm lacks: its own, and those that `genesis` leaves out. It stores them in the Secrets `<swarm>-governance` and `<swarm>-institutions`, and never replaces one. Whoever can read these can pay for every bank, so use it only for a trial.",
  }),
  site: site.optional().meta({
    description:
      "Makes the swarm one site of a chain that several clusters share (docs/operations/sites.md). The operator publishes a card and waits for `swarm site join`; weights, zones and governed parameters then need governance. Default: the swarm starts a chain of its own.",
  }),
  links: links.optional().meta({
    description:
      "Alpha. Makes the swarm a shard of a hub, from which it copies banks, accounts, governors and both windows. The operator runs the link's relayer, and the hub's governance opens it with `set-link`. Default: the swarm is no shard.",
  }),
  consensus: consensus.meta({ description: "Parameters of the protocol (docs/reference/parameters.md)." }),
  rollout: rollout.meta({ description: "How a new image or configuration reaches the seats." }),
  canary: canary.optional().meta({ description: "Trial of settings or an image on a few seats. Default: none." }),
  outgoing: outgoing.optional().meta({
    description:
      "How every component reaches servers outside the swarm (docs/operations/outgoing.md). Default: directly, and trusting the public authorities.",
  }),
  objectStores: objectStores.meta({
    description:
      "Buckets, to which `checkpoints`, `archive` and `restoreFrom` refer by name. A pod gets the credentials of only those that it uses.",
  }),
  checkpoints: checkpoints.optional().meta({
    description: "Checkpoints kept outside the validators' volumes. Default: none.",
  }),
  archive: archive.optional().meta({
    description:
      "Archive of settled payments (docs/operations/archive.md). It cannot be removed again. Default: none; payments are known only while validators keep them.",
  }),
  restoreFrom: restoreFrom.optional().meta({
    description:
      "Checkpoint from which the chain starts; the operator then waits for `swarm site join` (docs/operations/checkpoints.md). Default: a new chain.",
  }),
  capacity: capacity.meta({
    description: "Load from which default memory requests and volumes are computed (docs/operations/sizing.md).",
  }),
  storage: storage.meta({ description: "Volumes of the validators." }),
  podTemplate: validatorPodTemplate.meta({
    description: "Pods of the validators. Their placement adds to that of `regions` and `placement`.",
  }),
  inheritedMetadata: inheritedMetadata.meta({
    description: "Labels and annotations of all objects that the operator makes for the swarm, pods included.",
  }),
  imagePullSecrets: imagePullSecrets.meta({ description: "Secrets with which the image is pulled." }),
  exposure: exposure.meta({ description: "How other members reach the seats." }),
  gateway: gateway.meta({ description: "ISO 20022 gateways, which run as a Deployment without volumes." }),
  autoscaling: autoscaling.optional().meta({
    description: "Limits within which an autoscaler may change `replicas`. Default: no limits.",
  }),
  disruption: disruption.meta({
    description: "How far the operator may disrupt the validators, and when it replaces a lost identity.",
  }),
  monitoring: monitoring.meta({ description: "Logs, metrics and traces." }),
  audit: audit.optional().meta({
    description:
      "Audit trails of the validators (docs/operations/audit.md). Default: 2 GB on each volume, without an auditor's key.",
  }),
  tls: tls.meta({ description: "Certificates between operator, gateways and validators." }),
  security: security.meta({ description: "Users, groups and network policy of the pods." }),
  paused: z
    .boolean()
    .default(false)
    .meta({ description: "While true, the operator only reports, and releases deleted pods." }),
  hibernate: z.boolean().default(false).meta({ description: "While true, no pod runs; all volumes are kept." }),
});

/** A spec with every default filled in. */
export type ValidatorSwarmSpec = z.infer<typeof spec>;
