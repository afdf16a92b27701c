import { Optional } from '@marcbachmann/cel-js'
import { errorText } from '../../../base/index.ts'
import {
  labelKeyProblem,
  labelProblem,
  labelValueProblem,
  subdomainProblem,
} from '../validation/names.ts'
import { entryOf } from '../../api/json.ts'
import { namespaceType, type CelLibrary } from './library.ts'
import { parseUrl } from './urls.ts'

/** CEL's named format type. */
class Format {
  /** Returns undefined for a valid string. */
  readonly problem: (text: string) => string | undefined

  constructor(problem: (text: string) => string | undefined) {
    this.problem = problem
  }
}

const OLD_LABEL = /^[a-z]([-a-z0-9]*[a-z0-9])?$/
const OLD_LABEL_RULE =
  "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an " +
  'alphabetic character, and end with an alphanumeric character (e.g. ' +
  `'my-name',  or 'abc-123', regex used for validation is '${OLD_LABEL.source.slice(1, -1)}')`
const UUID = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i
const BASE64 = /^(?:[a-z0-9+/]{4})*(?:[a-z0-9+/]{2}==|[a-z0-9+/]{3}=|[a-z0-9+/]{4})$/i
const TIME = /^(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:.\d+)?(?:z|[+-]\d\d:\d\d)$/i

function oldLabelProblem(text: string): string | undefined {
  if (text.length > 63) return 'must be no more than 63 bytes'
  return OLD_LABEL.test(text) ? undefined : OLD_LABEL_RULE
}

function matching(isRight: (text: string) => boolean, why: string): Format {
  return new Format((text) => (isRight(text) ? undefined : why))
}

/** The format of a `generateName` prefix, which may end with a dash. */
function prefixOf(problem: (text: string) => string | undefined): Format {
  return new Format((text) => problem(text.replace(/(?<=.)-$/, 'a')))
}

function isDate(text: string): boolean {
  const time = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(`${text}T00:00:00Z`) : NaN
  // `Date.parse` rolls February 30 over into March.
  return !Number.isNaN(time) && new Date(time).toISOString().startsWith(text)
}

function isDateTime(text: string): boolean {
  const [date = '', time = ''] = text.split(/t/i)
  return isDate(date) && TIME.test(time)
}

function linkProblem(text: string): string | undefined {
  try {
    parseUrl(text)
    return undefined
  } catch (error) {
    return errorText(error)
  }
}

/** By their names in CEL. */
const FORMATS: Readonly<Record<string, Format>> = {
  dns1123Label: new Format(labelProblem),
  dns1123Subdomain: new Format(subdomainProblem),
  dns1035Label: new Format(oldLabelProblem),
  qualifiedName: new Format(labelKeyProblem),
  dns1123LabelPrefix: prefixOf(labelProblem),
  dns1123SubdomainPrefix: prefixOf(subdomainProblem),
  dns1035LabelPrefix: prefixOf(oldLabelProblem),
  labelValue: new Format(labelValueProblem),
  uri: new Format(linkProblem),
  uuid: matching((text) => UUID.test(text), 'does not match the UUID format'),
  byte: matching((text) => BASE64.test(text), 'invalid base64'),
  date: matching(isDate, 'invalid date'),
  datetime: matching(isDateTime, 'invalid datetime'),
}

const SPACE = namespaceType('format')

/** Kubernetes' format library. */
export const formats: CelLibrary = {
  types: { Format },
  namespaces: ['format'],
  functions: {
    ...Object.fromEntries(
      Object.entries(FORMATS).map(([name, format]) => [`${SPACE}.${name}(): Format`, () => format]),
    ),
    [`${SPACE}.named(string): optional<Format>`]: (_: object, name: string) => {
      const format = entryOf(FORMATS, name)
      return format === undefined ? Optional.none() : Optional.of(format)
    },
    'Format.validate(string): optional<list<string>>': ({ problem }: Format, text: string) => {
      const why = problem(text)
      return why === undefined ? Optional.none() : Optional.of([why])
    },
  },
}
