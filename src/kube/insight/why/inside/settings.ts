// Connects an error of a program with the setting of its pod that causes the error.
import { Job } from '../../../api/generated/batch.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { findingOf, someOf, worstOf, type TracedFinding } from '../finding.ts'
import { configMapsOf } from '../fields.ts'
import { errorLines, excerpt, statementsOf } from '../key-line.ts'
import { wordsOf } from '../objects/command-line.ts'
import { mountIn } from '../objects/mounts.ts'
import type { ContainerFailureEvidence } from './clue.ts'
import {
  absentFile,
  denied,
  directoryForFile,
  notEmpty,
  openedByFsGroup,
  readOnly,
  tooOpen,
} from './files.ts'
import { capturesOf, showsSymptom, type LogSymptom } from './log-rules.ts'
import { newlineInSecret, wrongDatabase, wrongPassword } from './logins.ts'
import {
  absentVariable,
  serviceLink,
  unexpanded,
  unknownFlag,
  untrimmedValue,
} from './variables.ts'

/** Compares a line of a log with the objects. Undefined if they do not fit it. */
type LogLineDiagnoser = (line: string, clue: ContainerFailureEvidence) => TracedFinding | undefined

const LINES_MAX = 3

/** An installer may take this long to create the Job that a pod waits for. */
const INSTALL_MS = 30_000
/** The first check that has a result for a line decides. */
const LINE_CHECKS: readonly (readonly [LogSymptom, LogLineDiagnoser])[] = [
  ['urlAsNumber', serviceLink],
  ['variableAsText', unexpanded],
  ['valueInvalid', untrimmedValue],
  ['nameHasNewline', newlineInSecret],
  ['dockerResolver', dockerResolver],
  ['jobMissing', absentJob],
  ['directoryTooOpen', openedByFsGroup],
  ['loginRefused', wrongPassword],
  ['databaseMissing', wrongDatabase],
  ['directoryNotEmpty', notEmpty],
  ['fileTooOpen', tooOpen],
  ['readOnly', readOnly],
  ['noTempDirectory', readOnly],
  ['portDenied', privilegedPort],
  ['fileDenied', denied],
  ['windowsLineEnd', windowsLineEnds],
  ['wrongFormat', notRunnable],
  ['programMissing', programNotOnPath],
  ['fileMissing', absentFile],
  ['fileIsDirectory', directoryForFile],
  ['portTaken', sharedPort],
  ['flagUnknown', unknownFlag],
  ['variableUnset', absentVariable],
  ['rootRefused', skippedEntrypoint],
]

/** The setting that fits one of a container's errors. A log proves nothing, so it is a lead. */
export function settingFinding(clue: ContainerFailureEvidence): TracedFinding | undefined {
  const { pod, container, log, lines, evidence } = clue
  const errors = errorLines(lines).slice(0, LINES_MAX)
  // The last words before an exit may give the reason without any word for an error.
  const status = pod.status.containerStatuses?.find(({ name }) => name === container.name)
  const hasExited =
    !isReady(pod) && (status?.state.terminated ?? status?.lastState?.terminated)?.exitCode
  const isFailure = hasExited && hasExited < 128 && errors.length === 0
  return worstOf(isFailure ? statementsOf(log).slice(-LINES_MAX) : errors, (line) => {
    const finding = worstOf(LINE_CHECKS, ([symptom, check]) =>
      showsSymptom(line, symptom) ? evidence.ifAllowed(() => check(line, clue)) : undefined,
    )
    if (finding === undefined) return undefined
    return {
      ...finding,
      message: `${finding.message} The log says: ${excerpt(line)}`,
      isUnproven: true,
    }
  })
}

function dockerResolver(_: string, { container }: ContainerFailureEvidence): TracedFinding {
  return findingOf(
    'ClusterDnsUnused',
    `The container ${container.name} sends DNS queries to 127.0.0.11, where only Docker has a resolver.`,
    {
      remedy: `Configure the program with the name server of /etc/resolv.conf. nginx also needs the full name of a Service, such as NAME.NAMESPACE.svc.cluster.local.`,
    },
  )
}

function absentJob(
  line: string,
  { pod, container, evidence }: ContainerFailureEvidence,
): TracedFinding | undefined {
  const { namespace, creationTimestamp } = pod.metadata
  const [{ name = '' } = {}] = capturesOf(line, 'jobMissing')
  const isNew = evidence.now - Date.parse(creationTimestamp) < INSTALL_MS
  if (isNew || evidence.get(Job, { namespace, name })) return undefined
  return findingOf(
    'JobMissing',
    `The container ${container.name} waits for the Job ${name}, which does not exist.`,
    {
      remedy: `Create the Job. If it is a post-install hook, helm --wait creates it only after the pods are ready, so install without --wait. If the Job is deleted when it finishes, keep it.`,
    },
  )
}

function windowsLineEnds(_: string, clue: ContainerFailureEvidence): TracedFinding | undefined {
  const isBroken = (text: string, name: string): boolean =>
    name.endsWith('.sh') && text.includes('\r\n')
  const map = configMapsOf(clue, clue.evidence).find(({ data = {} }) =>
    Object.entries(data).some(([name, text]) => isBroken(text, name)),
  )
  return (
    map &&
    findingOf(
      'CommandNotFound',
      `A script in the ConfigMap ${map.metadata.name} has Windows line endings.`,
      { remedy: 'Save the script with Unix line endings, and restart the pods.' },
    )
  )
}

function notRunnable(line: string, clue: ContainerFailureEvidence): TracedFinding {
  const { pod, container } = clue
  const [{ path = '' } = {}] = capturesOf(line, 'wrongFormat')
  const isScript = path.endsWith('.sh') || mountIn(path, clue)?.volume.configMap !== undefined
  if (!isScript) {
    const message = `The image ${container.image} is probably built for another CPU architecture than that of the node ${pod.spec.nodeName}.`
    return findingOf('ImagePlatformWrong', message)
  }
  return findingOf(
    'CommandNotFound',
    `The kernel cannot run ${path}. Its #! line may be missing, or the image may be built for another CPU architecture.`,
    { remedy: 'Correct the file or the base image, and build the image again.' },
  )
}

function programNotOnPath(
  line: string,
  { container, lines }: ContainerFailureEvidence,
): TracedFinding | undefined {
  // A script may go on without the program, and fail later for another reason.
  if (line !== lines[0]) return undefined
  const [{ name: program } = {}] = capturesOf(line, 'programMissing')
  const [installer] =
    /\b(apk add|(apt(-get)?|yum|dnf) install)\b/.exec(wordsOf(container).join(' ')) ?? []
  const attempt = installer ? `, and "${installer}" has not installed it` : ''
  return findingOf(
    'CommandNotFound',
    `The container ${container.name} runs ${program}, which is not on the PATH of the image ${container.image}${attempt}.`,
    { remedy: `Use an image that contains ${program}, or correct the command.` },
  )
}

function skippedEntrypoint(
  _: string,
  { container }: ContainerFailureEvidence,
): TracedFinding | undefined {
  return (
    container.command &&
    findingOf(
      'ArgumentsWrong',
      `The command of the container ${container.name} replaces the image's entrypoint, which would switch from root to the program's user.`,
    )
  )
}

function privilegedPort(_: string, { container }: ContainerFailureEvidence): TracedFinding {
  return findingOf(
    'PermissionDenied',
    `The container ${container.name} may not bind a port below 1024.`,
  )
}

function sharedPort(_: string, clue: ContainerFailureEvidence): TracedFinding | undefined {
  const {
    pod: { spec },
    container,
  } = clue
  const others = spec.containers.filter((one) => one !== container).map(({ name }) => name)
  const shares = `The container ${container.name} shares its ports with`
  const code = 'PortTaken'
  if (spec.hostNetwork) {
    return findingOf(code, `${shares} its node, because the pod has hostNetwork.`)
  }
  if (others.length === 0) return undefined
  return findingOf(
    code,
    `${shares} the container ${someOf(others)} of the same pod, and both listen on the same port.`,
  )
}
