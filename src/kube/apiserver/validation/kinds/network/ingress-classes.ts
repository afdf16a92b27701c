import { domainPathProblem } from '../../value-rules.ts'
import type { JsonObject } from '../../../../../proto/index.ts'
import { textIn } from '../../../../api/json.ts'
import { labelProblem, pathSegmentProblem, subdomainProblem } from '../../names.ts'
import {
  forbidden,
  invalidIf,
  invalidValue,
  required,
  tooLong,
  unsupported,
  type Problem,
  type TypeRule,
} from '../../problem.ts'

const CONTROLLER_BYTES_MAX = 250
const CONTROLLER_PATH = /^[A-Za-z0-9/\-._~%!$&'()*+,;=:]+$/
const SCOPES = ['Cluster', 'Namespace']

function controllerProblems(spec: JsonObject, at: string): readonly Problem[] {
  const place = `${at}.controller`
  const name = textIn(spec, 'controller')
  if (name === '') return [required(place)]
  if (name.length > CONTROLLER_BYTES_MAX) return [tooLong(place, CONTROLLER_BYTES_MAX)]
  const shape = domainPathProblem(name)
  if (shape !== undefined) return [invalidValue(place, name, shape)]
  const path = name.slice(name.indexOf('/') + 1)
  const why = `Invalid path (regex used for validation is '${CONTROLLER_PATH.source.slice(1, -1)}')`
  return CONTROLLER_PATH.test(path) ? [] : [invalidValue(place, path, why)]
}

function parameterProblems(reference: JsonObject, at: string): readonly Problem[] {
  const { apiGroup: group } = reference
  return [
    ...(typeof group === 'string'
      ? invalidIf(`${at}.apiGroup`, group, subdomainProblem(group))
      : []),
    ...['kind', 'name'].flatMap((field) => {
      const text = textIn(reference, field)
      return invalidIf(`${at}.${field}`, text, pathSegmentProblem(text))
    }),
    ...scopeProblems(reference, at),
  ]
}

function scopeProblems(reference: JsonObject, at: string): readonly Problem[] {
  const scope = textIn(reference, 'scope')
  if (!SCOPES.includes(scope)) return [unsupported(`${at}.scope`, scope, SCOPES)]
  const { namespace } = reference
  const place = `${at}.namespace`
  const why = `\`parameters.scope\` is set to '${scope}'`
  if (typeof namespace !== 'string') return scope === 'Namespace' ? [required(place, why)] : []
  if (scope === 'Cluster') return [forbidden(place, why)]
  return invalidIf(place, namespace, labelProblem(namespace))
}

/** By `package.Type`. */
export const ingressClassRules: Readonly<Record<string, TypeRule>> = {
  'networking.IngressClassParametersReference': parameterProblems,
  'networking.IngressClassSpec': controllerProblems,
}
