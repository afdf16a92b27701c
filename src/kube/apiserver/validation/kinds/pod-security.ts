import type { JsonObject } from '../../../../proto/index.ts'
import { objectsOf, partOf, textIn } from '../../../api/json.ts'
import { dottedSysctl } from '../../../api/objects/pods.ts'
import { forbidden, invalidIf, invalidValue, type Problem } from '../problem.ts'
import { repeatedNames } from '../repeated-names.ts'

const SEGMENT = '[a-z0-9]([-_a-z0-9]*[a-z0-9])?'
const SYSCTL_PATTERN = `^(${SEGMENT}[\\./])*${SEGMENT}$`
const SYSCTL_NAME = new RegExp(SYSCTL_PATTERN)
const SYSCTL_CHARS_MAX = 253
const IPC_SYSCTL = /^(kernel\.(shm|msg|sem$)|fs\.mqueue\.)/

/** Validates a pod's sysctls. None may belong to a namespace of the node. */
export function sysctlProblems(spec: JsonObject, at: string): readonly Problem[] {
  const sysctls = objectsOf(partOf(spec, 'securityContext')['sysctls'])
  const place = `${at}.securityContext.sysctls`
  return [
    ...sysctls.flatMap((sysctl, index) => {
      const name = textIn(sysctl, 'name')
      return name === ''
        ? []
        : invalidIf(`${place}[${index}].name`, name, sysctlProblem(name, spec))
    }),
    ...repeatedNames(sysctls, place),
  ]
}

/** Validates the settings of a container that need a privilege or a user namespace. */
export function privilegeProblems(
  container: JsonObject,
  spec: JsonObject,
  at: string,
): readonly Problem[] {
  const { privileged, procMount } = partOf(container, 'securityContext')
  const found: Problem[] = []
  const mounts = objectsOf(container['volumeMounts'])
  if (privileged !== true && mounts.some((one) => one['mountPropagation'] === 'Bidirectional')) {
    const why = 'Bidirectional mount propagation is available only to privileged containers'
    found.push(forbidden(`${at}.volumeMounts.mountPropagation`, why))
  }
  if (procMount === 'Unmasked' && spec['hostUsers'] !== false) {
    const why = '`hostUsers` must be false to use `Unmasked`'
    found.push(invalidValue(`${at}.securityContext.procMount`, procMount, why))
  }
  return found
}

function sysctlProblem(name: string, spec: JsonObject): string | undefined {
  if (name.length > SYSCTL_CHARS_MAX || !SYSCTL_NAME.test(name)) {
    return `must have at most ${SYSCTL_CHARS_MAX} characters and match regex ${SYSCTL_PATTERN}`
  }
  const dotted = dottedSysctl(name)
  const field = dotted.startsWith('net.') ? 'hostNetwork' : IPC_SYSCTL.test(dotted) && 'hostIPC'
  return field && spec[field] === true ? `may not be specified when '${field}' is true` : undefined
}
