// The same days, good and bad, for a store that is started in any way.
import type { Test } from 'tap'
import { endWith } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { QUOTA, WAYS } from './ways.ts'

export async function checkWay(t: Test, way: keyof typeof WAYS): Promise<void> {
  const { endpoint, place, shell } = await WAYS[way](t)
  const isDropIn = way === 'server'
  const user = async (line: string) => JSON.parse(await shell(`user ${line}`))
  const statusIs = async (exitCode: number, code = '') => {
    let last = ''
    const check = async () => {
      last = await shell('status --output=json 2>/dev/null && echo 0 || echo $?')
      return last.endsWith(`\n${exitCode}`) && last.includes(`"${code}`)
    }
    await until(() => `status exits with ${exitCode} ${code}, and not: ${last}`, check, 60_000, 500)
    t.pass(`status exits with ${exitCode} ${code}`)
  }
  await statusIs(0)

  t.same(await user('page'), { isWritten: isDropIn }, 'a foreign web page writes only as to etcd')
  if (process.getuid?.() === 0 && endpoint.startsWith('http:')) {
    const asStranger = `setpriv --reuid=65534 curl -s -o /dev/null -w '%{http_code}'`
    const answer = await shell(`${asStranger} --noproxy '*' ${endpoint}/version`)
    t.equal(answer, ['up', 'embed'].includes(way) ? '403' : '200', 'another local user')
  }

  if (isDropIn) {
    await user(`overwrite ${QUOTA * 0.88}`)
    await statusIs(0, 'QuotaNearlyFull')
  } else {
    t.same(await user(`overwrite ${20 * QUOTA}`), { failed: 0, hasHistory: true })
    await statusIs(0)
  }

  t.ok((await user(`fill ${2 * QUOTA}`)).failed > 0, 'the quota still limits live data')
  await statusIs(1, 'MemberAlarm')
  await shell('keelson del --prefix big/')
  if (isDropIn) {
    const { header } = JSON.parse(await shell('keelson get any -w json'))
    await shell(`keelson compaction ${header.revision}`)
  }
  await statusIs(0)

  await shell(
    `mv ${place} ${place}.away; until touch ${place} && [ -f ${place} ]; do rm -r ${place}; done`,
  )
  await statusIs(1, 'Backup')
  await shell(`rm ${place}; mv -T ${place}.away ${place} || :`)
  await statusIs(0)

  const pid = await shell('start_second_member')
  endWith(
    t,
    () => shell(`kill -9 ${pid} || :`),
    () => {},
  )
  await statusIs(0, 'NoSpareMember')
  await shell(`kill ${pid}`)
  await statusIs(1, 'QuorumLost')
}
