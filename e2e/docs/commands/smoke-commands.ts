/**
 * Smoke runs of programs that normally take minutes or need other options. Each does real work and fails when the
 * program is broken. documented-commands.test.ts compares the documented options with these.
 */
export const smokeCommands: Readonly<Record<string, string>> = {
  image: "npm run image",
  generate: "npm run generate",
  format: "npm run format",
  coverage: `
npx vitest run --coverage lib/async --coverage.include='lib/async/*.ts'
grep -q '^LH:[1-9]' .cache/coverage/lcov.info`,
  simulate: `
npm run simulate -- --seeds 1 --from 5000 --workers 1 --strategy twins --strategy equivocating-leader --members 7
npm run simulate -- --large --seed 4
npm run simulate -- --minutes 0.01
npm run simulate -- --seed 42 --everything --with theft,restore --without all`,
  explore: "npm run explore -- --scenario repair --max-states 500 --walks 1",
  bench: `
npm run bench -- --figure documents --scenario post,grpc --window 20 --runs 1 --seconds 0.2 --warmup 0 \\
  --json out.json --write docs/internals/benchmarks.md --profile .bench/profiles
npm run bench -- --figure operator --swarms 2 --runs 1 --seconds 1
npm run bench -- --figure hub --shards 3 --runs 1
npm run bench -- --bounds components/shortened-poll
npm run bench -- --help
ls out.json .bench/profiles/*.cpuprofile`,
  "bench of the ledger": `
npm run bench -- --figure singles --window 2000 --runs 1 --seconds 1 --warmup 0
npm run bench -- --figure wan --honest --runs 1 --seconds 1 --warmup 0
npm run bench -- --figure roles --runs 1 --seconds 1 --warmup 0`,
  "bench of shards": "npm run bench -- --figure shards --counts 2 --runs 1 --seconds 1 --warmup 0",
  "a devnet with shards": "npm start -- --shards 2 --once",
  "bench of an old chain":
    "npm run bench -- --figure age --age 1m --rate 10 --runs 1 --seconds 1 --warmup 0 --soak 0.02",
};

/** Commands for the swarm of `npm start`, after README.md's. */
export const quickstartCommands = `
npx swarm --version
npx swarm bank check --today manifests/samples/pacs.008.001.02.xml
npx swarm submit --today manifests/samples/camt.056.xml
npx swarm submit --today manifests/samples/pacs.004.xml
npx swarm bank payments FIRST-PAYMENT --as QSWADEFFXXX | grep "return"
npx swarm status quickstart | grep "tolerates 1 of 4 validators"
npx swarm scale quickstart --replicas 7 --wait
npx swarm explain quickstart
npx swarm chain verify quickstart
npx swarm proof anchor create anchor.json
npx swarm proof anchor update anchor.json
npx swarm proof refresh proof.bin --anchor anchor.json
# The chain does not know the trails of validators yet that joined a moment ago.
until npx swarm audit verify; do sleep 1; done
npx swarm audit show --view 5
npx swarm completion bash | bash -n
npx kubectl-swarm logs quickstart-eu-west-0 --tail 1 --kubeconfig .swarm/kubeconfig
npx kubectl_complete-swarm status --kubeconfig .swarm/kubeconfig "" | grep quickstart
npx swarm scale quickstart --replicas 4 --wait
npx swarm apply -f manifests/quickstart.yaml
npx swarm delete quickstart --wait`;
