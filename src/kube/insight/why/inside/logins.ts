// Why a server refuses a client's credentials. No check here reads the value of a Secret.
import { isDeepStrictEqual } from 'node:util'
import { Pod, Secret, type EnvVar } from '../../../api/generated/core.ts'
import { isReady } from '../../../api/objects/pods.ts'
import { on, type KubectlObjectRef } from '../commands.ts'
import { findingOf, nameOf, type TracedFinding } from '../finding.ts'
import { originOf } from '../objects/origin.ts'
import type { ContainerFailureEvidence } from './clue.ts'
import { capturesOf } from './log-rules.ts'

/** In a Go template, this begins a loop over the values that end with a newline. */
const EACH_WITH_NEWLINE = String.raw`{{range $k, $e := .data}}{{with $v := base64decode $e}}{{$n := len (slice $v 1)}}{{if eq (slice $v $n) "\n"}}`
const END = '{{end}}{{end}}{{end}}'

const DATABASE = /postgres|mysql|maria|mongo|redis|rabbit|\bdb\b|database/

function secretsOf({
  pod,
  container: { env = [], envFrom = [] },
}: ContainerFailureEvidence): readonly KubectlObjectRef[] {
  const references = [
    ...env.map((one) => one.valueFrom?.secretKeyRef),
    ...envFrom.map((one) => one.secretRef),
  ]
  const { namespace } = pod.metadata
  return [...new Set(references.flatMap((one) => one?.name ?? []))].map((name) => ({
    ...Secret,
    metadata: { namespace, name },
  }))
}

export function newlineInSecret(
  _: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  const secrets = secretsOf(clue)
  if (secrets.length === 0) return undefined
  return findingOf(
    'SecretHasNewline',
    `A value from ${secrets.map(nameOf).join(' or ')} appears to end with a newline, which echo adds unless it has -n.`,
  )
}

/** A variable of the namespace's database server. Undefined if several workloads have one. */
function serverVariable(
  pattern: RegExp,
  { pod, origin, evidence }: ContainerFailureEvidence,
): readonly [server: string, EnvVar] | undefined {
  const found = evidence
    .list(Pod, pod.metadata.namespace)
    .filter(isReady)
    .flatMap((one) =>
      one.spec.containers
        .filter(({ name, image }) => DATABASE.test(`${name} ${image}`))
        .flatMap(({ env = [] }) => env.filter(({ name }) => pattern.test(name)))
        .map((variable) => [nameOf(originOf(one, evidence)), variable] as const),
    )
  const [first, ...others] = found.filter(([server]) => server !== nameOf(origin))
  return others.every(([server]) => server === first?.[0]) ? first : undefined
}

export function wrongPassword(
  line: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  const { container } = clue
  const own = container.env?.filter(({ name }) => /PASS|PWD/.test(name)) ?? []
  const mine =
    own.length === 1 ? own[0] : own.find(({ name }) => /DB|DATA|SQL|PG|POSTGRES/.test(name))
  if (mine === undefined) return undefined
  const pattern = line.includes("'root'")
    ? /^(MYSQL|MARIADB)_ROOT_PASSWORD$/
    : /^(POSTGRES(QL)?|MYSQL|MARIADB|REDIS|MONGO_INITDB_ROOT|RABBITMQ_DEFAULT)_PASS(WORD)?$/
  const [server, theirs] = serverVariable(pattern, clue) ?? []
  const secret = secretsOf(clue).find(
    ({ metadata }) => metadata.name === mine.valueFrom?.secretKeyRef?.name,
  )
  const look =
    secret &&
    on(
      secret,
      'get',
      '-o',
      `go-template=${EACH_WITH_NEWLINE}{{println $k "ends with a newline"}}${END}`,
    )
  const code = 'LoginRefused'
  if (theirs === undefined || isDeepStrictEqual({ ...theirs, name: mine.name }, { ...mine })) {
    const message = `The server refuses the password in ${mine.name}. The value may be wrong or end with a newline, or the server may have kept an older password.`
    return secret && findingOf(code, message, { look })
  }
  const hint = secret ? ` The value in ${nameOf(secret)} may be wrong or end with a newline.` : ''
  return findingOf(
    code,
    `The server refuses the password in ${mine.name}, which is set differently from ${theirs.name} of ${server}.${hint}`,
    { look },
  )
}

export function wrongDatabase(
  line: string,
  clue: ContainerFailureEvidence,
): TracedFinding | undefined {
  const [{ sort = 'database', name: wrong } = {}] = capturesOf(line, 'databaseMissing')
  const isUser = sort === 'role'
  const [server, { value } = { value: undefined }] =
    serverVariable(isUser ? /^POSTGRES_USER$/ : /^(POSTGRES_DB|(MYSQL|MARIADB)_DATABASE)$/, clue) ??
    []
  if (!wrong || !value || value === wrong) return undefined
  return findingOf(
    'LoginRefused',
    `The client uses the ${sort} ${wrong}, but ${server} is configured with ${value}.`,
  )
}
