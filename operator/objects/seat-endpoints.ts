/** Where seats are reached from other sites: this site's own addresses, and those that the others have published. */
import { isIP } from "node:net";
import { type Site, type SiteProfile, serverTrustOf } from "../../protocol/ledger/state/membership/site.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { arrayAt, isRecord, type KubeObject, textAt } from "../kube/object-types-and-accessors.ts";

/**
 * Returns `profile.endpoints`, in the order of the seats' names. A seat is left out until it has an address: one in
 * `spec.exposure.announce`, or that of its load balancer. `services`: the swarm's Services.
 */
export function seatEndpoints(
  { exposure }: Pick<ValidatorSwarmSpec, "exposure">,
  seats: readonly string[],
  services: readonly KubeObject[],
): SiteProfile["endpoints"] {
  return [...new Set(seats)].sort().flatMap((seat) => {
    const announced = exposure.announce.find((each) => each.seat === seat);
    const service = services.find(({ metadata }) => metadata.name === seat);
    const hosts = announced ? [announced.host] : loadBalancerHosts(service).sort().slice(0, 4);
    const portOf = (name: string, standard: number) => {
      const found = arrayAt(service?.["spec"], "ports").find((each) => textAt(each, "name") === name);
      const { port = standard, nodePort = 0 } = isRecord(found) ? found : {};
      return Number(exposure.type === "NodePort" ? nodePort : port);
    };
    const p2p = announced?.port ?? portOf("p2p", exposure.port);
    const rpc = announced?.rpcPort ?? portOf("rpc", 7_101);
    const [first] = hosts;
    if (first === undefined || p2p === 0 || rpc === 0) return [];
    return {
      seat,
      p2p: hosts.map((host) => `/${isIP(host) === 0 ? "dns" : `ip${isIP(host)}`}/${host}/tcp/${p2p}`),
      rpc: `https://${isIP(first) === 6 ? `[${first}]` : first}:${rpc}`,
    };
  });
}

/** Returns the host names or addresses that a Service's load balancer has got. */
export function loadBalancerHosts(service: KubeObject | undefined): string[] {
  const status = service?.["status"];
  const ingress = arrayAt(isRecord(status) ? status["loadBalancer"] : undefined, "ingress");
  return ingress.flatMap((each) => textAt(each, "hostname") || textAt(each, "ip") || []);
}

/** The last proven sites and members of the chain. */
export interface SiteDirectory {
  readonly sites: readonly Site[];
  readonly members: readonly {
    readonly id: string;
    readonly site?: string | undefined;
    readonly power: number;
  }[];
}

/** Returns the members of other sites that have a usable address. Only a seat's own site says where it is. */
export function remoteSeats(own: string, directory: SiteDirectory | undefined) {
  return (directory?.members ?? []).flatMap(({ id, site: name, power }) => {
    const site = directory?.sites.find((each) => each.name === name && name !== own);
    const endpoint = site?.profile.endpoints.find(({ seat }) => seat === id);
    return site && endpoint && URL.canParse(endpoint.rpc) ? { ...endpoint, site, power } : [];
  });
}

/** Returns `sites` of a gateway's or archiver's configuration. */
export const trustBySite = (seats: ReturnType<typeof remoteSeats>) =>
  Object.fromEntries(seats.map(({ site: { name, profile } }) => [name, serverTrustOf(profile)]));
