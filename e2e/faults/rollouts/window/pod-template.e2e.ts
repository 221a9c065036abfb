import { scenario } from "../../../../testkit/scenario.ts";
import { walkThroughWindow } from "./walk.ts";

scenario(
  "a rollback restores the former release after every field of podTemplate that needs a restart has changed",
  () => walkThroughWindow("podTemplate"),
);
