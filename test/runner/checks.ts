// What the gate runs besides test files.
import type { Job } from './job.ts'

export function lintJobs(): Job[] {
  return [
    check('lint', 'shared', 'npx --no-install oxlint --type-aware --quiet src test'),
    check(
      'format',
      'shared',
      'npx --no-install prettier --check --cache --log-level warn src test cluster-scripts',
    ),
  ]
}

export function checkJobs(seed: number): Job[] {
  const simulation = (name: string, flags: string): Job => ({
    ...check(`simulation/${name}`, 'background', `node dist/src/verify/sim/main.js ${flags}`),
    repeat: `npm run sim -- ${flags}`,
  })
  return [
    // raft-sim.test takes the first 200 seeds.
    simulation('raft', `--cores --from ${seed + 200} --seeds 1000`),
    // These seeds are fixed, so that a failure points at the change.
    simulation('failover', '--failover --from 1 --seeds 40'),
    simulation('volumes', '--volumes --from 1 --seeds 20'),
    simulation('unattended', '--unattended --from 1 --seeds 40'),
    simulation('cluster', '--cluster --from 3000 --seeds 16 --threads 1'),
    check('check/soak-sample', 'alone', `npm run --silent soak -- --sample ${seed} --minutes 3`),
  ]
}

function check(name: string, sharing: Job['sharing'], command: string): Job {
  const argv = ['sh', '-c', command]
  return { name, argv, env: process.env, repeat: command, printsTap: false, sharing }
}
