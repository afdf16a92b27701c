import { loadSync, type MessageTypeDefinition } from '@grpc/proto-loader'
import { test } from 'tap'
import { CriClient, hasStatus } from '../../../../src/kube/node/cri/cri-client.ts'
import type { ContainerConfig } from '../../../../src/kube/node/cri/generated/messages.ts'
import * as tables from '../../../../src/kube/node/cri/generated/schemas.ts'
import { protoFolder } from '../../../../src/proto/index.ts'
import { decode, encode } from '../../../../src/proto/tables/index.ts'

const definitions = loadSync('cri/api.proto', {
  includeDirs: [protoFolder],
  enums: String,
  longs: Number,
})
const reference = (name: string) =>
  definitions[`runtime.v1.${name}`] as MessageTypeDefinition<object, object>

void test('the CRI protobuf codec agrees with protobufjs when encoding and decoding', (t) => {
  const config: ContainerConfig = {
    metadata: { name: 'wëb', attempt: 300 },
    command: ['sh', '', 'x'.repeat(200)],
    mounts: [{ hostPath: '/a', readonly: true, propagation: 'PROPAGATION_BIDIRECTIONAL' }],
    labels: { a: 'b', empty: '' },
    linux: {
      resources: { oomScoreAdj: -997, memoryLimitInBytes: 2 ** 40 },
      securityContext: {
        runAsUser: { value: 0 },
        supplementalGroups: [1, 70_000],
        supplementalGroupsPolicy: 'Strict',
      },
    },
  }
  const { serialize, deserialize } = reference('ContainerConfig')
  t.strictSame(deserialize(encode(tables, 'ContainerConfig', config)), config)
  t.strictSame(decode(tables, 'ContainerConfig', serialize(config)), config)
  t.end()
})

void test('the CRI decoder defaults enums, skips unknown fields and rejects a truncated message', (t) => {
  const status = { id: 'a', exitCode: -1, startedAt: 1.8e18 }
  const bytes = reference('ContainerStatus').serialize(status)
  const unknown = Buffer.from('f00601f906' + '00'.repeat(8) + 'fa060161', 'hex')
  t.strictSame(decode(tables, 'ContainerStatus', Buffer.concat([unknown, bytes])), {
    ...status,
    state: 'CONTAINER_CREATED',
  })
  t.throws(() => decode(tables, 'ContainerStatus', bytes.subarray(0, 2)), RangeError)
  t.end()
})

void test('a CRI call fails at once with Unavailable when the runtime is down', async (t) => {
  const client = new CriClient(`unix://${t.testdir()}/absent.sock`)
  t.teardown(() => client.close())
  t.ok(await client.call('Version', {}).catch((error: unknown) => hasStatus(error, 'Unavailable')))
})
