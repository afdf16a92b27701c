import { join } from 'node:path'
import { test } from 'tap'
import type { Login } from '../../../src/client/index.ts'
import { method } from '../../../src/proto/index.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { freeAddresses } from '../../harness/store/address.ts'
import { launchLoneMember } from '../../harness/store/lone-member.ts'
import { READY } from '../../harness/store/member.ts'
import { present } from '../../harness/values.ts'
import { clientOf } from '../client/stores.ts'
import { LAST_RELEASE, mainOf, needsRelease } from './releases.ts'

const AUTH = 'etcdserverpb.Auth'

void test(
  `${LAST_RELEASE} and the current build accept each other's auth tokens`,
  needsRelease(LAST_RELEASE),
  async (t) => {
    const dir = temporaryDir(t)
    const addresses = await freeAddresses(['m0', 'm1'])
    const members = ['keelson', mainOf(LAST_RELEASE)].map((kind, at) =>
      launchLoneMember(t, kind, join(dir, `m${at}`), present(addresses[at])),
    )
    for (const member of members) await member.says(READY)
    const clientAt = (at: number, login?: Login) =>
      clientOf(t, { endpoints: [present(addresses[at]).url], login, timeoutMs: 60_000 })
    const admin = clientAt(0)
    const root = { name: 'root', password: 'secret' }
    await admin.call(method(AUTH, 'UserAdd'), root)
    await admin.call(method(AUTH, 'UserGrantRole'), { user: 'root', role: 'root' })
    await admin.call(method(AUTH, 'AuthEnable'), {})
    for (const at of [0, 1]) {
      const { token } = await clientAt(at).call(method(AUTH, 'Authenticate'), root)
      await t.resolves(clientAt(1 - at, { token }).put('k', ''))
    }
  },
)
