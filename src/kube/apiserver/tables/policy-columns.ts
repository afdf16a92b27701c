import type { JsonObject, JsonValue } from '../../../proto/index.ts'
import { selectorText } from '../../api/label-selector.ts'
import { isObject, textIn, textOf } from '../../api/json.ts'
import { at, flag, isTrue, listAt, objectsAt, size, someOf, text } from './cells.ts'
import {
  AGE,
  booleanColumn,
  column,
  CREATED,
  NAME,
  integerColumn,
  type PrinterColumn,
  type PrinterColumnsByKind,
} from './columns.ts'
import { isNumber } from '../../api/numbers/wide-integer.ts'
import { ageText } from '../../../base/time/age-text.ts'

function paramKind(policy: JsonObject): string {
  const kind = at(policy, 'spec.paramKind')
  return isObject(kind) ? `${textIn(kind, 'apiVersion')}/${textIn(kind, 'kind')}` : '<unset>'
}

function paramRef(binding: JsonObject): string {
  const reference = at(binding, 'spec.paramRef')
  if (!isObject(reference)) return '<unset>'
  const name = textIn(reference, 'name')
  if (name === '') return selectorText(reference['selector']) || '<unset>'
  return `${textIn(reference, 'namespace') || '*'}/${name}`
}

/** A cell with a binding's subjects of one kind. */
function subjects(kind: string): (binding: JsonObject) => string {
  return (binding) =>
    objectsAt(binding, 'subjects')
      .filter((one) => one['kind'] === kind)
      .map((one) => {
        const place = kind === 'ServiceAccount' ? `${textIn(one, 'namespace')}/` : ''
        return place + textIn(one, 'name')
      })
      .join(', ')
}

const BINDING: readonly PrinterColumn[] = [
  NAME,
  column('Role', (binding) => {
    const role = at(binding, 'roleRef')
    return isObject(role) ? `${textIn(role, 'kind')}/${textIn(role, 'name')}` : '/'
  }),
  AGE,
  column('Users', subjects('User'), 1),
  column('Groups', subjects('Group'), 1),
  column('ServiceAccounts', subjects('ServiceAccount'), 1),
]

const WEBHOOKS = [NAME, integerColumn('Webhooks', size('webhooks')), AGE]

const POLICY_BINDING = [
  NAME,
  column('PolicyName', text('spec.policyName')),
  column('ParamRef', paramRef),
  AGE,
]

function requestStatus(request: JsonObject): string {
  const has = (type: string): boolean => {
    return objectsAt(request, 'status.conditions').some((one) => one['type'] === type)
  }
  const judged = has('Denied') ? 'Denied' : has('Approved') ? 'Approved' : 'Pending'
  const isIssued = textOf(at(request, 'status.certificate')) !== ''
  return `${judged}${has('Failed') ? ',Failed' : ''}${isIssued ? ',Issued' : ''}`
}

function requestedDuration(request: JsonObject): string {
  const seconds = at(request, 'spec.expirationSeconds')
  return isNumber(seconds) ? ageText(seconds * 1000) : '<none>'
}

function queuing(name: string): (level: JsonObject) => JsonValue {
  return (level) => at(level, `spec.limited.limitResponse.queuing.${name}`) ?? '<none>'
}

function available(service: JsonObject): string {
  const found = objectsAt(service, 'status.conditions').find(({ type }) => type === 'Available')
  if (found === undefined) return 'Unknown'
  const reason = textIn(found, 'reason')
  const isPlain = found['status'] === 'True' || reason === ''
  return isPlain ? textIn(found, 'status') : `${textIn(found, 'status')} (${reason})`
}

function servedVersions(definition: JsonObject): string {
  const served = objectsAt(definition, 'spec.versions').filter((one) => one['served'] === true)
  const names = served.map(
    (one) => `${textIn(one, 'name')}${one['storage'] === true ? '(storage)' : ''}`,
  )
  return names.toSorted().join()
}

function storageVersions(object: JsonObject): string {
  const found = objectsAt(object, 'status.storageVersions').map((one) => {
    return `${textIn(one, 'apiServerID')}=${textIn(one, 'encodingVersion')}`
  })
  return someOf(found, 3, '<unset>')
}

/** The columns of RBAC, admission and other kinds that configure the API server. */
export const policyColumns: PrinterColumnsByKind = {
  'admissionregistration.k8s.io/MutatingAdmissionPolicy': [
    NAME,
    integerColumn('Mutations', size('spec.mutations')),
    column('ParamKind', paramKind),
    AGE,
  ],
  'admissionregistration.k8s.io/MutatingAdmissionPolicyBinding': POLICY_BINDING,
  'admissionregistration.k8s.io/MutatingWebhookConfiguration': WEBHOOKS,
  'admissionregistration.k8s.io/ValidatingAdmissionPolicy': [
    NAME,
    integerColumn('Validations', size('spec.validations')),
    column('ParamKind', paramKind),
    AGE,
  ],
  'admissionregistration.k8s.io/ValidatingAdmissionPolicyBinding': POLICY_BINDING,
  'admissionregistration.k8s.io/ValidatingWebhookConfiguration': WEBHOOKS,
  'apiextensions.k8s.io/CustomResourceDefinition': [
    NAME,
    column('Scope', text('spec.scope')),
    column('Versions', servedVersions),
    CREATED,
    column('Group', text('spec.group'), 1),
    column('Kind', text('spec.names.kind'), 1),
    column('ShortNames', (one) => listAt(one, 'spec.names.shortNames').map(textOf).join(), 1),
    booleanColumn('Established', (definition) => isTrue(definition, 'Established'), 1),
  ],
  'apiregistration.k8s.io/APIService': [
    NAME,
    column('Service', (service) => {
      const place = at(service, 'spec.service')
      return isObject(place) ? `${textIn(place, 'namespace')}/${textIn(place, 'name')}` : 'Local'
    }),
    column('Available', available),
    AGE,
  ],
  'certificates.k8s.io/CertificateSigningRequest': [
    NAME,
    AGE,
    column('SignerName', text('spec.signerName', '<none>')),
    column('Requestor', text('spec.username')),
    column('RequestedDuration', requestedDuration),
    column('Condition', requestStatus),
  ],
  'certificates.k8s.io/ClusterTrustBundle': [
    NAME,
    column('SignerName', text('spec.signerName', '<none>')),
  ],
  'coordination.k8s.io/Lease': [NAME, column('Holder', text('spec.holderIdentity')), AGE],
  'coordination.k8s.io/LeaseCandidate': [
    NAME,
    column('LeaseName', text('spec.leaseName')),
    column('BinaryVersion', text('spec.binaryVersion')),
    column('EmulationVersion', text('spec.emulationVersion')),
    AGE,
  ],
  'flowcontrol.apiserver.k8s.io/FlowSchema': [
    NAME,
    column('PriorityLevel', text('spec.priorityLevelConfiguration.name')),
    column('MatchingPrecedence', flag('spec.matchingPrecedence')),
    column('DistinguisherMethod', text('spec.distinguisherMethod.type', '<none>')),
    AGE,
    column('MissingPL', (schema) => {
      const found = objectsAt(schema, 'status.conditions').find(({ type }) => type === 'Dangling')
      return found === undefined ? '?' : textIn(found, 'status')
    }),
  ],
  'flowcontrol.apiserver.k8s.io/PriorityLevelConfiguration': [
    NAME,
    column('Type', text('spec.type')),
    column(
      'NominalConcurrencyShares',
      (level) => at(level, 'spec.limited.nominalConcurrencyShares') ?? '<none>',
    ),
    column('Queues', queuing('queues')),
    column('HandSize', queuing('handSize')),
    column('QueueLengthLimit', queuing('queueLengthLimit')),
    AGE,
  ],
  'internal.apiserver.k8s.io/StorageVersion': [
    NAME,
    column('CommonEncodingVersion', text('status.commonEncodingVersion', '<unset>')),
    column('StorageVersions', storageVersions),
    AGE,
  ],
  'node.k8s.io/RuntimeClass': [NAME, column('Handler', text('handler')), AGE],
  'rbac.authorization.k8s.io/ClusterRoleBinding': BINDING,
  'rbac.authorization.k8s.io/RoleBinding': BINDING,
}
