import { errorText, quote } from '../../../base/index.ts'
import { runProgram, textOrEmpty } from '../../../os/index.ts'
import { isRoot } from '../../../os/isolation/namespaces.ts'
import { withProgramDirs } from '../../../os/isolation/script-process.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

const APPARMOR = 'kernel.apparmor_restrict_unprivileged_userns'
const PROFILE_FILE = '/etc/apparmor.d/keelson'
/** The sysctls that forbid user namespaces when they are 0, with a value that allows them. */
const SWITCHES = { 'kernel.unprivileged_userns_clone': 1, 'user.max_user_namespaces': 15_000 }

/** Whether this process can make the namespaces of a node of `keelson up`. */
export interface NamespaceFacts {
  /** Why a try has failed. */
  readonly error: string | undefined
  readonly isRoot: boolean
  readonly sysctls: Readonly<Record<string, string>>
  /** The program that runs Keelson. An AppArmor profile attaches to it. */
  readonly executable: string
}

const { ok, failure } = verdictsOf('namespaces')

/** Tries to make the namespaces. They end with the try. */
export async function gatherNamespaces(): Promise<NamespaceFacts> {
  const user = isRoot() ? [] : ['--map-root-user']
  const unshare = ['unshare', ...user, '--net', '--cgroup', '--pid', '--fork', '--mount-proc']
  const command = [...withProgramDirs(), ...unshare, 'ip', 'link', 'set', 'lo', 'up']
  const error = await runProgram(command).then(
    () => undefined,
    (cause: unknown) => errorText(cause).replace(/^env failed: /, ''),
  )
  const read = (name: string): string => textOrEmpty(`/proc/sys/${name.replace('.', '/')}`).trim()
  const names = [APPARMOR, ...Object.keys(SWITCHES)]
  const sysctls = Object.fromEntries(names.map((name) => [name, read(name)]))
  return { error, isRoot: isRoot(), sysctls, executable: process.execPath }
}

/** Names the setting that forbids the namespaces, where there is one. */
export function judgeNamespaces(facts: NamespaceFacts): HealthFinding {
  const { error, sysctls, executable } = facts
  if (error === undefined)
    return ok('This process can create the Linux namespaces that nodes need.')
  const refused = `This process may not create namespaces (${error})`
  if (facts.isRoot)
    return failure(
      'NoNamespaces',
      `${refused}.`,
      'if Keelson runs in a container, make that container privileged',
    )
  const [name, value] = Object.entries(SWITCHES).find(([each]) => sysctls[each] === '0') ?? []
  if (name !== undefined) {
    return failure(
      'NoNamespaces',
      `${refused}, because ${name} is 0.`,
      `run sudo sysctl -w ${name}=${value}`,
    )
  }
  if (sysctls[APPARMOR] !== '1')
    return failure(
      'NoNamespaces',
      `${refused}.`,
      'allow user namespaces on this host, or start Keelson as root',
    )
  const profile = `abi <abi/4.0>, profile keelson "${executable}" flags=(unconfined) { userns, }`
  return failure(
    'NoNamespaces',
    `${refused}, because AppArmor allows them only to programs with a profile (${APPARMOR}).`,
    `run echo ${quote(profile)} | sudo tee ${PROFILE_FILE} && sudo apparmor_parser -r ${PROFILE_FILE}`,
  )
}
