import { scenario } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { firstSeed, simulate } from "../searches.ts";

// The long features meet aggregators among 17 members in the search of small swarms.
const large = "--large --without upgrade,days,volumes,restore";

scenario("simulator: large swarms", () =>
  simulate(`${large} --from ${firstSeed} --seeds ${sized({ usual: 20, long: 300 })}`),
);
