/** Runs a kubelet as a process that tests can kill: `kubelet-process.ts <directory> <API server's URL> <port base>`. */
import { join } from "node:path";
import { createApiClient } from "../../../operator/kube/api-client.ts";
import { systemClock } from "../../../operator/kube/clock.ts";
import { plainConfig } from "../../../operator/kube/kube-config.ts";
import { createAddresses } from "../../addresses.ts";
import { createLinks } from "../../links/links.ts";
import { openPortAllocator } from "../../port-allocator.ts";
import { startKubelet } from "../kubelet.ts";

const [directory = "", server = "", base = ""] = process.argv.slice(2);
const config = plainConfig(server);
const program = join(import.meta.dirname, "fake-validator.ts");
await startKubelet({
  api: createApiClient({ config, clock: systemClock, userAgent: "kubelet" }),
  clock: systemClock,
  random: Math.random,
  directory,
  namespaces: ["default"],
  programs: { validator: program },
  addresses: createAddresses(openPortAllocator({ file: join(directory, "ports.json"), base: Number(base) })),
  links: createLinks(),
  onProblem: (message) => console.error(message),
});
