/** The production swarm meets Chaos Mesh's faults. */
import { testChaosExperiments } from "./chaos.ts";
import { chaosMeshPrograms } from "./cluster/chaos-mesh.ts";
import { useProduction } from "./production-scenarios.ts";

const { underLoad } = useProduction(chaosMeshPrograms);

underLoad("chaos: experiments of chaos/, injected by Chaos Mesh", testChaosExperiments);
