// Connects an error of a program with its container's variables and arguments.
import { Service } from '../../../api/generated/core.ts'
import { findingOf, worstOf, type TracedFinding } from '../finding.ts'
import { wordPattern } from '../fields.ts'
import { wordsOf } from '../objects/command-line.ts'
import { isTypo } from '../similar.ts'
import { variablesOf, type ContainerFailureEvidence } from './clue.ts'
import { capturesOf, showsSymptom } from './log-rules.ts'

const NAME = /\b[A-Z][A-Z\d]*(_[A-Z\d]+)+\b/g
/** Error codes look like variables. Variables that switch a login off are never wanted. */
const NO_CANDIDATE = /^(ERR?|KUBERNETES)_|NOT_FOUND|_ERROR|ALLOW_|AUTH_METHOD|RANDOM_/

export function serviceLink(
  line: string,
  { pod, container, evidence }: ContainerFailureEvidence,
): TracedFinding | undefined {
  if (showsSymptom(line, 'connectFailed') || pod.spec.enableServiceLinks === false) return undefined
  const [{ address } = {}] = capturesOf(line, 'urlAsNumber')
  const service = evidence
    .list(Service, pod.metadata.namespace)
    .find(({ spec }) => spec.clusterIP === address)
  if (service === undefined) return undefined
  const { name } = service.metadata
  const variable = `${name.toUpperCase().replaceAll('-', '_')}_PORT`
  if (container.env?.some((one) => one.name === variable)) return undefined
  return findingOf(
    'ServiceLinkClash',
    `The Service ${name} makes Kubernetes set ${variable} to a URL, and the program reads that variable as its own setting.`,
  )
}

export function unexpanded(
  line: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  const { container } = clue
  const variables = variablesOf(clue)
  const [{ text = '' } = {}] = capturesOf(line, 'variableAsText')
  const hasShell = container.command?.[0]?.endsWith('sh')
  const inArgs = !hasShell && wordsOf(container).some((word) => word.includes(text))
  const users = [...variables].filter(([, value]) => value?.includes(text))
  if (!inArgs && users.length === 0) return undefined
  return findingOf(
    'VariableUnexpanded',
    `The program receives ${text} as literal text. Kubernetes expands only $(NAME), in env, command and args, and only if NAME is defined earlier.`,
  )
}

export function absentVariable(
  line: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  const { name } = clue.container
  const variables = variablesOf(clue)
  const wanted = line
    .match(NAME)
    ?.find((one) => !NO_CANDIDATE.test(one) && (!variables.has(one) || variables.get(one) === ''))
  if (wanted === undefined) return undefined
  const near = [...variables.keys()].find(
    (one) => one !== wanted && isTypo(one, wanted) && one[0]?.toUpperCase() === wanted[0],
  )
  return near
    ? findingOf('VariableMisspelt', `The container ${name} sets ${near}, but not ${wanted}.`)
    : findingOf('VariableMissing', `The container ${name} does not set the variable ${wanted}.`)
}

/** Values from an env file keep their quotes, and those from a YAML block keep their newline. */
export function untrimmedValue(
  line: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  return worstOf([...variablesOf(clue)], ([name, value = '']) => {
    const bare = value.trim().replace(/^(["'])(.*)\1$/, '$2')
    if (bare === value || bare.length < 2 || !line.includes(value.trim())) return undefined
    return findingOf(
      'VariableWrong',
      `The value of ${name} includes surrounding quotes or white space, which the program reads as part of the value.`,
    )
  })
}

export function unknownFlag(
  line: string,
  { container }: ContainerFailureEvidence,
): TracedFinding | undefined {
  const flag = wordsOf(container).find((word) => {
    const [, name] = /^--?([-\w.]{2,}|\w(?= ))/.exec(word) ?? []
    return name && new RegExp(wordPattern(name)).test(line.replaceAll(/(?<!\w)-+/g, ' '))
  })
  if (flag === undefined) return undefined
  const isJoined = /^[^=]+\s/.test(flag)
  const [name] = flag.split(/[= ]/)
  const problem = isJoined
    ? ' and its value as one argument'
    : ', which the program does not accept'
  return findingOf('ArgumentsWrong', `The container ${container.name} passes ${name}${problem}.`)
}
