// Each Node process of a machine imports this first, and then runs with two bugs.
import type { Patch } from '../../verify/mutants/patch.ts'
import { plantPatch } from '../../verify/mutants/plant-patch.ts'

const PATCHES: readonly Patch[] = [
  // The bundle would not pass through the hooks.
  { file: 'cli/bundle', find: 'if (!existsSync(entry))', instead: 'if (true)' },
  // A move would delay the failovers, in which alone these bugs show.
  {
    file: 'kube/addons/local-volumes/control/situation',
    find: 'if (asked !== undefined)',
    instead: 'if (false)',
  },
  // The fence lets the pods live.
  { file: 'kube/addons/local-volumes/fence/main', find: 'leftMs <= 0', instead: 'false' },
  // A node that returns deletes the writes that only it has.
  {
    file: 'kube/addons/local-volumes/engines/btrfs-files',
    find: 'if (copied >= ',
    instead: 'if (true || copied >= ',
  },
]

for (const patch of PATCHES) plantPatch(patch)
