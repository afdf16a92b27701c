import type { Kind } from '../../api/kinds.ts'

const LABEL = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/
const SUBDOMAIN = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/
const QUALIFIED = /^([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]$/

const SUBDOMAIN_RULE =
  'a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, ' +
  "'-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', " +
  `regex used for validation is '${SUBDOMAIN.source.slice(1, -1)}')`
const LABEL_RULE =
  'a lowercase RFC 1123 label must consist of lower case alphanumeric characters or ' +
  "'-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', " +
  `regex used for validation is '${LABEL.source.slice(1, -1)}')`

const QUALIFIED_RULE =
  "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an " +
  "alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for " +
  "validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"

/** Kinds whose names may hold all that a path can. */
const FREE = new Set([
  'Role',
  'ClusterRole',
  'RoleBinding',
  'ClusterRoleBinding',
  'CertificateSigningRequest',
  'ClusterTrustBundle',
  'IPAddress',
  'APIService',
])

/** Kinds whose names become names of hosts. */
const HOSTS = new Set(['Namespace', 'Service', 'StatefulSet'])

/** Why an object of this kind cannot have that name; undefined when it can. */
export function nameProblem({ group, kind, openApi }: Kind, name: string): string | undefined {
  // A definition may call its kind as one of these.
  if (openApi !== undefined) return subdomainProblem(name)
  // An event is called after what it tells of.
  if (FREE.has(kind) || (kind === 'Event' && group === '')) return pathSegmentProblem(name)
  return HOSTS.has(kind) ? labelProblem(name) : subdomainProblem(name)
}

/** Why a text cannot be a step of a path. */
export function pathSegmentProblem(text: string): string | undefined {
  if (text === '.' || text === '..') return `may not be '${text}'`
  const wrong = /[/%]/.exec(text)
  return wrong === null ? undefined : `may not contain '${wrong[0]}'`
}

/** Why a text is no name of a domain, as most names are. */
export function subdomainProblem(text: string): string | undefined {
  return tooLong(text, 253) ?? (SUBDOMAIN.test(text) ? undefined : SUBDOMAIN_RULE)
}

/** Why a text is no DNS label, as names of containers and ports are. */
export function labelProblem(text: string): string | undefined {
  return tooLong(text, 63) ?? (LABEL.test(text) ? undefined : LABEL_RULE)
}

/** Why a text cannot be the key of a label: a name, perhaps behind a domain and a slash. */
export function labelKeyProblem(key: string): string | undefined {
  const [first = '', second, ...more] = key.split('/')
  if (more.length > 0) {
    const example = "with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')"
    return `a valid label key ${QUALIFIED_RULE} ${example}`
  }
  if (second !== undefined) {
    const inDomain = first === '' ? 'must be non-empty' : subdomainProblem(first)
    if (inDomain !== undefined) return `prefix part ${inDomain}`
  }
  const name = second ?? first
  if (name === '') return 'name part must be non-empty'
  if (name.length > 63) return 'name part must be no more than 63 bytes'
  return QUALIFIED.test(name) ? undefined : `name part ${QUALIFIED_RULE}`
}

export function labelValueProblem(value: string): string | undefined {
  if (value === '' || (QUALIFIED.test(value) && value.length <= 63)) return undefined
  if (value.length > 63) return 'must be no more than 63 bytes'
  return (
    'a valid label must be an empty string or consist of alphanumeric characters, ' +
    "'-', '_' or '.', and must start and end with an alphanumeric character " +
    "(e.g. 'MyValue',  or 'my_value',  or " +
    "'12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"
  )
}

function tooLong(text: string, bytesMax: number): string | undefined {
  return text.length > bytesMax ? `must be no more than ${bytesMax} bytes` : undefined
}
