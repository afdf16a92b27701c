import { assert, type Clock } from '../../../base/index.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { textIn } from '../../api/json.ts'
import { builtInKinds, type ApiKind } from '../../api/kinds.ts'
import { metadataOf, nameOf } from '../../api/metadata.ts'
import { timeText } from '../../api/times.ts'
import { MASTERS } from '../authn/user.ts'
import { rulesOf } from '../kind-rules/index.ts'
import { RequestWarningsAndAudit } from '../request-warnings-and-audit.ts'
import type { ApiWriteTarget } from './target.ts'

const SERVER = { name: 'system:apiserver', groups: [MASTERS] }

let kinds: ReadonlyMap<string, ApiKind> | undefined

/** Addresses a built-in object that the server writes as part of a request, without admission. */
export function serverTarget(
  path: string,
  object: JsonObject,
  subresource: string,
  clock: Clock,
  isDryRun: boolean,
): ApiWriteTarget {
  kinds ??= new Map(builtInKinds().map((one) => [`${one.apiVersion}/${one.kind}`, one]))
  const apiVersion = textIn(object, 'apiVersion')
  const kind = kinds.get(`${apiVersion}/${textIn(object, 'kind')}`)
  assert(kind !== undefined, 'the server writes only built-in kinds')
  return {
    kind,
    rules: rulesOf(kind),
    storedAs: kind,
    path,
    namespace: textIn(metadataOf(object), 'namespace'),
    name: nameOf(object),
    subresource,
    user: SERVER,
    notes: new RequestWarningsAndAudit(),
    writer: { name: 'keelson', apiVersion, subresource, time: timeText(clock.wallTime()) },
    isDryRun,
    plugins: [],
  }
}
