import type {
  HashKVResponse,
  MessageName,
  MessageTypes,
  StatusResponse,
} from '../../../proto/index.ts'
import { bytesText } from '../../../base/index.ts'
import { goObject, type GoJsonValue } from './go-json.ts'
import { quote } from './go-text.ts'
import { headerFields, type CtlResponseView } from './view.ts'

/** What the member at one endpoint answered. */
export interface CtlEndpointResponse<T> {
  readonly endpoint: string
  readonly answer: T
}

/** The result of a health check. The endpoint is healthy if there is no error. */
export interface EndpointHealth {
  readonly endpoint: string
  readonly took: string
  readonly error?: string
}

/** The view of `endpoint health`. The simple format omits unhealthy endpoints (see stderr). */
export function healthView(reports: readonly EndpointHealth[]): CtlResponseView {
  return {
    simple: () =>
      reports
        .filter(({ error }) => error === undefined)
        .map(({ endpoint, took }) => {
          return `${endpoint} is healthy: successfully committed proposal: took = ${took}`
        }),
    fields: () =>
      reports.flatMap(({ endpoint, took, error }) => [
        `"Endpoint" : ${quote(endpoint)}`,
        `"Health" : ${error === undefined}`,
        `"Took" : ${took}`,
        `"Error" : ${error ?? ''}`,
        '',
      ]),
    json: () =>
      reports.map(({ endpoint, took, error }) => ({
        endpoint,
        health: error === undefined,
        took,
        error,
      })),
    table: () => ({
      head: ['endpoint', 'health', 'took', 'error'],
      rows: reports.map(({ endpoint, took, error }) => [
        endpoint,
        String(error === undefined),
        took,
        error ?? '',
      ]),
    }),
  }
}

type EndpointStatusResponse = CtlEndpointResponse<StatusResponse>

const STATUS_HEAD = [
  'endpoint',
  'ID',
  'version',
  'storage version',
  'db size',
  'in use',
  'percentage not in use',
  'quota',
  'is leader',
  'is learner',
  'raft term',
  'raft index',
  'raft applied index',
  'errors',
  'downgrade target version',
  'downgrade enabled',
]

export function statusView(
  answers: readonly EndpointStatusResponse[],
  hex: boolean,
): CtlResponseView {
  return {
    simple: () => answers.map((answer) => statusRow(answer).join(', ')),
    fields: () => answers.flatMap((answer) => statusFields(answer, hex)),
    json: () => endpointsJson('Status', 'etcdserverpb.StatusResponse', answers),
    table: () => ({ head: STATUS_HEAD, rows: answers.map(statusRow) }),
  }
}

function statusRow({ endpoint, answer }: EndpointStatusResponse): string[] {
  const { header, leader, dbSize, dbSizeInUse, downgradeInfo } = answer
  const memberId = header?.memberId ?? 0n
  const unused = 100 - Math.trunc((dbSizeInUse * 100) / Math.max(dbSize, 1))
  return [
    endpoint,
    memberId.toString(16),
    answer.version,
    answer.storageVersion,
    bytesText(dbSize),
    bytesText(dbSizeInUse),
    `${unused}%`,
    bytesText(answer.dbSizeQuota),
    ...[leader === memberId, answer.isLearner].map(String),
    ...[answer.raftTerm, answer.raftIndex, answer.raftAppliedIndex].map(String),
    answer.errors.join(', '),
    downgradeInfo?.targetVersion ?? '',
    String(downgradeInfo?.enabled ?? false),
  ]
}

function statusFields({ endpoint, answer }: EndpointStatusResponse, hex: boolean): string[] {
  const { downgradeInfo } = answer
  return [
    ...headerFields(answer.header, hex),
    `"Version" : ${quote(answer.version)}`,
    `"StorageVersion" : ${quote(answer.storageVersion)}`,
    `"DBSize" : ${answer.dbSize}`,
    `"DBSizeInUse" : ${answer.dbSizeInUse}`,
    `"DBSizeQuota" : ${answer.dbSizeQuota}`,
    `"Leader" : ${answer.leader}`,
    `"IsLearner" : ${answer.isLearner}`,
    `"RaftIndex" : ${answer.raftIndex}`,
    `"RaftAppliedIndex" : ${answer.raftAppliedIndex}`,
    `"Errors" : [${answer.errors.join(' ')}]`,
    `"Endpoint" : ${quote(endpoint)}`,
    `"DowngradeTargetVersion" : ${quote(downgradeInfo?.targetVersion ?? '')}`,
    `"DowngradeEnabled" : ${downgradeInfo?.enabled ?? false}`,
    '',
  ]
}

export function hashView(
  answers: readonly CtlEndpointResponse<HashKVResponse>[],
  hex: boolean,
): CtlResponseView {
  const rows = answers.map(({ endpoint, answer: { hash, hashRevision } }) => [
    endpoint,
    String(hash),
    String(hashRevision),
  ])
  return {
    simple: () => rows.map((row) => row.join(', ')),
    fields: () =>
      answers.flatMap(({ endpoint, answer }) => [
        ...headerFields(answer.header, hex),
        `"Endpoint" : ${quote(endpoint)}`,
        `"Hash" : ${answer.hash}`,
        `"HashRevision" : ${answer.hashRevision}`,
        '',
      ]),
    json: () => endpointsJson('HashKV', 'etcdserverpb.HashKVResponse', answers),
    table: () => ({ head: ['endpoint', 'hash', 'hash_revision'], rows }),
  }
}

/** Each endpoint with its answer under `field`. */
function endpointsJson<N extends MessageName>(
  field: string,
  name: N,
  answers: readonly CtlEndpointResponse<MessageTypes[N]>[],
): GoJsonValue {
  if (answers.length === 0) return null
  return answers.map(({ endpoint, answer }) => {
    return { Endpoint: endpoint, [field]: goObject(name, answer) }
  })
}
