/**
 * `node --import` of this file lets the production operator manage pods of the devnet's kubelet, which share one
 * address. It replaces two exports for the modules that load after it.
 */
import { readlinkSync, symlinkSync } from "node:fs";
import { registerHooks } from "node:module";
import { join } from "node:path";
import { createAddresses } from "../../../devnet/addresses.ts";
import { createDevnetPlatform } from "../../../devnet/operator.ts";
import { createCertificates as createForCluster } from "../../../operator/certificates/swarm-certificates.ts";
import type { Platform } from "../../../operator/objects/platform-interface.ts";

const { PORT_CLAIMS = "", PORT_BASE } = process.env;
const claimed = new Map<string, number>();

/** Operators that run at once must agree on ports, so each claims the first one that is free or has the same use. */
function claimPort(use: string): number {
  for (let port = Number(PORT_BASE); !claimed.has(use); port++) {
    const claim = join(PORT_CLAIMS, String(port));
    try {
      symlinkSync(use, claim);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EEXIST") throw error;
    }
    claimed.set(readlinkSync(claim), port);
  }
  return claimed.get(use)!;
}

export function clusterPlatform(image: string, operatorNamespace: string, extensionsImage: string): Platform {
  const addresses = createAddresses({ port: claimPort, uses: () => claimed, release() {} });
  return { ...createDevnetPlatform(addresses, true, true), image, operatorNamespace, extensionsImage };
}

export const createCertificates: typeof createForCluster = (options) =>
  createForCluster({ ...options, extraNames: ["localhost"] });

registerHooks({
  resolve(specifier, context, next) {
    const isReplaced = /\/(platform|swarm-certificates)\.ts$/.test(specifier);
    return next(isReplaced ? import.meta.url : specifier, context);
  },
});
