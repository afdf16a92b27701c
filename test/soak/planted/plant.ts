// Each Node process of a machine imports this first, and then runs with three bugs.
import type { Patch } from '../../verify/mutants/patch.ts'
import { plantPatch } from '../../verify/mutants/plant-patch.ts'

const PATCHES: readonly Patch[] = [
  // The bundle would not pass through the hooks.
  { file: 'cli/bundle', find: 'if (!existsSync(entry))', instead: 'if (true)' },
  // A pod's object goes long before its containers do.
  { file: 'kube/apiserver/kind-rules/deletions', find: 'grace < 0 ? 1 : grace', instead: '0' },
  {
    file: 'kube/node/cri/containers',
    find: 'await cache.end(containerId, stop)',
    instead: `await new Promise((resolve) => setTimeout(resolve, 20_000))
      await cache.end(containerId, stop)`,
  },
  // Each new pod finds its volume empty.
  {
    file: 'kube/addons/local-volumes/publishing',
    find: 'await mkdir(path,',
    instead: `const { rm } = await import('node:fs/promises')
      await rm(storage.volumes.dataDir(id) + '/records', { force: true })
      await mkdir(path,`,
  },
  // The node takes no notice of policies.
  {
    file: 'kube/network/policy/network-policy-enforcer',
    find: 'if (this.#policies.cache.list().length === 0)',
    instead: 'if (true)',
  },
]

for (const patch of PATCHES) plantPatch(patch)
