import { isObject, isSameJson, objectsOf, partOf } from '../../../src/kube/api/json.ts'
import { textIn, textsOf, withFields } from '../../../src/kube/api/json.ts'
import type { JsonObject, JsonValue } from '../../../src/proto/index.ts'
import { exactText } from '../../../src/kube/api/numbers/exact-json.ts'

/** Texts that Kubernetes reworded between the recorded release and the one that Keelson reports. */
const REWORDED: readonly (readonly [RegExp, string])[] = [
  [/(must be no more than \d+) (characters|bytes)/g, '$1 bytes'],
  [/cannot change roleRef/g, 'field is immutable'],
  [/a qualified name must consist/g, 'a valid label key must consist'],
]

/** Messages that quote Go's parsers and types. Only their code and reason are compared. */
const GO_MESSAGE = new RegExp(
  'cannot unmarshal|json parse error|invalid character|end of JSON|yaml: |strconv\\.|' +
    'parsing time|illegal base64|unrecognized type|unknown conversion|in scheme "',
)

/** Keelson's own warning about kinds and fields that it stores but does not act on. */
const NO_EFFECT = 'has no effect yet'

/** One difference between two answers. */
export interface Difference {
  /** Whether only the wording of a message differs. */
  readonly isWording: boolean
  readonly text: string
}

/** Whether Keelson added the one warning that the comparison sets aside. */
export function hasNoEffectWarning({ warnings }: JsonObject): boolean {
  return textsOf(warnings).some((text) => text.includes(NO_EFFECT))
}

/** Compares kube-apiserver's normalized answer with Keelson's. */
export function compareAnswers(theirs: JsonObject, ours: JsonObject): readonly Difference[] {
  const [expected, actual] = [comparable(theirs), comparable(ours)]
  if (theirs['code'] !== ours['code']) {
    return [{ isWording: false, text: pair('code', summary(theirs), summary(ours)) }]
  }
  const hasSameCauses = isSameJson(expected.causes, actual.causes)
  const substance = [
    ...missing('warning', expected.warnings, actual.warnings),
    ...(hasSameCauses ? [] : missing('cause', expected.fullCauses, actual.fullCauses)),
    ...differences('', expected.substance, actual.substance),
  ]
  const isGo = GO_MESSAGE.test(textIn(partOf(theirs, 'body'), 'message'))
  const wording = isGo || !hasSameCauses ? [] : missing('text', expected.wording, actual.wording)
  return [
    ...substance.map((text) => ({ isWording: false, text })),
    ...wording.map((text) => ({ isWording: true, text })),
  ]
}

/** Splits an answer into its parts. The order of causes and of warnings is not compared. */
function comparable(answer: JsonObject) {
  const warnings = textsOf(answer['warnings']).filter((text) => !text.includes(NO_EFFECT))
  const body = partOf(answer, 'body')
  const isFailure = body['kind'] === 'Status' && body['status'] === 'Failure'
  const details = isFailure ? partOf(body, 'details') : {}
  const causes = objectsOf(details['causes'])
  const placeOf = (cause: JsonObject) => `${textIn(cause, 'field')} ${textIn(cause, 'reason')}`
  const fullCauses = causes.map((cause) => `${placeOf(cause)}: ${stable(textIn(cause, 'message'))}`)
  const message = isFailure ? textIn(body, 'message') : ''
  const rest = withFields(body, {
    message: undefined,
    details: withFields(details, { causes: undefined }),
  })
  return {
    substance: withFields(answer, { warnings: undefined, body: isFailure ? rest : answer['body'] }),
    warnings: warnings.map(stable),
    causes: [...new Set(causes.map(placeOf))].toSorted(),
    fullCauses,
    // The message of a 422 repeats its causes.
    wording: [...fullCauses, stable(message.replace(/(?<= is invalid): .*/s, ''))],
  }
}

/** Drops Go's dumps of structures and the diff after a refused update, and sorts listed values. */
function stable(message: string): string {
  const text = message
    .replace(/^((?:Invalid|Duplicate|Unsupported) value): (?:[[{].*?[\]}]|null)(?=: |$)/s, '$1')
    .replace(/^(Invalid value): "(?:\{|map\[).*[\]}]"(?=: )/s, '$1')
    .replace(/(?<=supported values: ).*/, (values) => values.split(', ').toSorted().join(', '))
    .replace(/\n(@@ | {2}core\.).*/s, '')
  return REWORDED.reduce((result, [old, current]) => result.replace(old, current), text)
}

function summary(answer: JsonObject): string {
  return `${JSON.stringify(answer['code'])} ${textIn(partOf(answer, 'body'), 'message')}`
}

function missing(what: string, theirs: readonly string[], ours: readonly string[]): string[] {
  return [
    ...theirs.filter((one) => !ours.includes(one)).map((one) => `${what} only theirs: ${one}`),
    ...ours.filter((one) => !theirs.includes(one)).map((one) => `${what} only ours:   ${one}`),
  ]
}

function differences(at: string, a: JsonValue | undefined, b: JsonValue | undefined): string[] {
  if (isSameJson(a, b)) return []
  const areLists = Array.isArray(a) && Array.isArray(b)
  if (!areLists && !(isObject(a) && isObject(b))) {
    return [pair(at, shown(a), shown(b))]
  }
  const [theirs, ours] = [a as JsonObject, b as JsonObject]
  const keys = new Set([...Object.keys(theirs), ...Object.keys(ours)])
  return [...keys].flatMap((key) => differences(`${at}.${key}`, theirs[key], ours[key]))
}

function pair(at: string, theirs: string, ours: string): string {
  return `${at.replace(/^\.(body\.)?/, '')}: theirs ${theirs} | ours ${ours}`
}

function shown(value: JsonValue | undefined): string {
  return value === undefined ? 'nothing' : exactText(value)
}
