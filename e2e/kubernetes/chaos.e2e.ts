/** The production swarm meets Chaos Mesh's faults. */
import { testChaosExperiments } from "./chaos.ts";
import { useProduction } from "./production-scenarios.ts";

const { underLoad } = useProduction(["chaos-controller-manager", "chaos-daemon", "chaos-mesh-crds"]);

underLoad("chaos: experiments of chaos/, injected by Chaos Mesh", testChaosExperiments);
