/** The devnet's nodes: one for each region of a swarm. Pure. */
import {
  arrayAt,
  isRecord,
  type JsonRecord,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { isSafeName, type Labels, label } from "./labels.ts";

export interface NodeSpec {
  readonly name: string;
  readonly labels: Labels;
}

/** Returns one node for each region that swarms name, by name. Swarms with the same region share its node. */
export function nodesOf(swarms: readonly StoredObject[]): readonly NodeSpec[] {
  const nodes = new Map<string, Labels>();
  for (const swarm of swarms)
    for (const region of arrayAt(swarm["spec"], "regions")) {
      const name = textAt(region, "name");
      if (!isSafeName(name)) continue;
      nodes.set(name, { ...nodes.get(name), ...selectorOf(region), ...ownLabels(name) });
    }
  return [...nodes].map(([name, labels]) => ({ name, labels })).sort((a, b) => (a.name < b.name ? -1 : 1));
}

function ownLabels(name: string): Labels {
  return { [label.host]: name, [label.region]: name, [label.zone]: `${name}-a` };
}

/** Returns the labels that a region selects its nodes by; the region's node gets all of them. */
function selectorOf(region: unknown): Labels {
  const selector = isRecord(region) ? region["nodeSelector"] : undefined;
  return Object.fromEntries(
    Object.entries(isRecord(selector) ? selector : {}).filter(
      (entry): entry is [string, string] => typeof entry[1] === "string",
    ),
  );
}

/** Returns a status that is ready since `since` (RFC 3339). A node needs no heartbeat: it ends with this process. */
export function nodeStatus(name: string, since: string): JsonRecord {
  return {
    conditions: [
      {
        type: "Ready",
        status: "True",
        reason: "KubeletReady",
        message: "its pods are processes of this machine",
        lastTransitionTime: since,
        lastHeartbeatTime: since,
      },
    ],
    addresses: [
      { type: "InternalIP", address: "127.0.0.1" },
      { type: "Hostname", address: name },
    ],
    nodeInfo: { operatingSystem: process.platform, architecture: process.arch, kubeletVersion: process.version },
  };
}
