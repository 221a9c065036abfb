/** Addresses and the bridge of one cluster. Nothing leads out of the machine: nodes have no default route. */
import { execFileSync } from "node:child_process";
import { currentOwnerTag, isAbandoned } from "../../../testkit/control-plane/temp-directory.ts";

export interface Network {
  /** Name of the bridge, and prefix of the cluster's other names on this machine. */
  readonly name: string;
  /** Address by which nodes and pods reach this machine. */
  readonly host: string;
  /** Addresses of Services, CIDR. */
  readonly services: string;
  readonly dns: string;
  /** Addresses of a node, counted from 1, and of the pods on it. */
  readonly node: (index: number) => { readonly address: string; readonly pods: string };
  /** Addresses of all pods, CIDR. */
  readonly pods: string;
}

const minSubnet = 210;
const maxSubnet = 250;
const prefix = "swarm-";

const ip = (...args: readonly string[]) =>
  execFileSync("ip", args, { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });

/** Takes 10.N.0.0/16 with the first N that no other cluster uses. */
export function openNetwork(): Network {
  removeStaleBridges();
  for (let n = minSubnet; n <= maxSubnet; n++) {
    const name = `${prefix}${n}`;
    const host = `10.${n}.0.1`;
    const dns = `10.${n}.128.10`;
    try {
      // The kernel lets only one process create a bridge of that name; this process then owns the addresses.
      ip("link", "add", name, "type", "bridge");
    } catch {
      continue;
    }
    removeNodeLinks(name);
    ip("link", "set", name, "alias", currentOwnerTag(), "up");
    ip("address", "add", `${host}/24`, "dev", name);
    ip("address", "add", `${dns}/32`, "dev", name);
    return {
      name,
      host,
      dns,
      services: `10.${n}.128.0/17`,
      pods: `10.${n}.0.0/17`,
      node: (index) => ({ address: `10.${n}.0.${10 + index}`, pods: `10.${n}.${index}.0/24` }),
    };
  }
  throw new Error("there are too many clusters on this machine");
}

/**
 * Connects a node's process, which has its own network namespace, to the bridge, and routes its pods' addresses there.
 */
export function connectNode(network: Network, index: number, pid: number): void {
  const { address, pods } = network.node(index);
  const link = linkOf(network, index);
  ip("link", "add", link, "type", "veth", "peer", "name", "eth0", "netns", String(pid));
  ip("link", "set", link, "master", network.name, "up");
  ip("route", "add", pods, "via", address);
}

/** Sets a node's network link up or down. */
export function setLink(network: Network, index: number, state: "up" | "down"): void {
  ip("link", "set", linkOf(network, index), state);
}

/** Removes the bridge, and with it the routes. */
export function closeNetwork({ name }: Pick<Network, "name">): void {
  ip("link", "delete", name);
  removeNodeLinks(name);
}

const linkOf = ({ name }: Network, index: number) => `${name}-${index}`;

interface Link {
  readonly ifname: string;
  readonly ifalias?: string;
}

const listLinks = (type: "bridge" | "veth"): readonly Link[] =>
  JSON.parse(ip("-json", "link", "show", "type", type) || "[]");

/** The kernel removes a node's link with its namespace only after some time. */
function removeNodeLinks(name: string): void {
  for (const { ifname } of listLinks("veth")) if (ifname.startsWith(`${name}-`)) ip("link", "delete", ifname);
}

/** Removes bridges of processes that were killed. */
function removeStaleBridges(): void {
  for (const { ifname, ifalias = "" } of listLinks("bridge")) if (isAbandoned(ifalias)) closeNetwork({ name: ifname });
}
