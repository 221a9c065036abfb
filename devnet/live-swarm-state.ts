/** A live view of a swarm on this machine, together with its folder. */
import { readFileSync, writeFileSync } from "node:fs";
import { createLayout, type SwarmLayout, swarmLayout } from "../cli/client/devnet-directory-layout.ts";
import { type LiveObserver, type LiveSwarm, type ObserverOptions, observeSwarm } from "../cli/live/observer.ts";

export interface SwarmView extends LiveSwarm {
  readonly layout: SwarmLayout;
}

export interface SwarmObserver extends LiveObserver {
  readonly view: SwarmView;
}

/** `directory` is the path of `.swarm`. */
export function openSwarmView(options: ObserverOptions & { readonly directory: string }): SwarmObserver {
  const layout = swarmLayout(options.swarm.metadata.name, options.directory);
  createLayout(layout);
  const observer = observeSwarm(options);
  // Proofs are verified from these files when nothing runs any more.
  observer.watch(() => {
    const { genesis, anchor } = observer.view.trust();
    save(layout.genesis, genesis);
    save(layout.anchor, anchor);
  });
  return { ...observer, view: Object.assign(observer.view, { layout }) };
}

function save(file: string, text: string): void {
  if (text !== "" && readOrEmpty(file) !== text) writeFileSync(file, text, { mode: 0o600 });
}

function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}
