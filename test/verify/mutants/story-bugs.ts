import type { Patch } from './patch.ts'

export interface PlantedBug {
  readonly name: string
  readonly patch: Patch
  /** The first step of machines.test.ts that must fail. */
  readonly failingStep: RegExp
}

export const PLANTED_BUGS: readonly PlantedBug[] = [
  {
    name: 'a copy is never promoted',
    patch: {
      file: 'kube/addons/local-volumes/control/succession',
      find: 'isFenced && wantsFailover',
      instead: 'false',
    },
    failingStep: /fails over to its copy/,
  },
  {
    // The simulators have a disk of their own, so only a real power cut shows this.
    name: 'the log is not synced',
    patch: {
      file: 'store/member/disk/level/level-store',
      find: 'batch.write({ sync })',
      instead: 'batch.write({ sync: false })',
    },
    failingStep: /loses no acknowledged put/,
  },
  {
    name: 'a dead node is never suspected',
    patch: {
      file: 'kube/network/failover/node-failure-detector',
      find: 'overdue >= TCP_PROBES_MAX',
      instead: 'false',
    },
    failingStep: /while the dead Node is Ready/,
  },
  {
    name: 'a backup leaves a volume out',
    patch: {
      file: 'machines/backups/volumes/save',
      find: 'const results =',
      instead: 'all = all.slice(1); const results =',
    },
    failingStep: /the files of every volume/,
  },
]
