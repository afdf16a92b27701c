import { isRoot } from '../../../os/isolation/namespaces.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import { gatherNamespaces, judgeNamespaces } from './namespaces.ts'
import { gatherPrograms, judgePrograms } from './programs.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

/** The finding on any other system than Linux. */
export const NOT_LINUX: HealthFinding = verdictsOf('kernel').failure(
  'NotLinux',
  'This host does not run Linux, which containers need.',
)

/** The checks that decide whether `keelson up` can run real nodes. They start one program. */
export async function checkForRealNodes(): Promise<HealthFinding[]> {
  if (process.platform !== 'linux') return [NOT_LINUX]
  const missing = gatherPrograms({
    required: [
      'containerd',
      'runc',
      'ip',
      'nft',
      'unshare',
      'nsenter',
      'setpriv',
      'the CNI plugins',
    ],
    optional: ['iptables', 'conntrack', 'slirp4netns', ...(isRoot() ? [] : ['newuidmap' as const])],
  })
  const programs = judgePrograms(missing)
  if (missing.required.length > 0) return programs
  return [...programs, judgeNamespaces(await gatherNamespaces())]
}
