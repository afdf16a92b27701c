import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t, { test } from 'tap'
import { freeAddress } from '../../../harness/store/address.ts'
import { startLoneMember } from '../../../harness/store/lone-member.ts'
import { temporaryDir } from '../../../harness/processes.ts'
import { ctlTool, etcdctlTool } from './tools.ts'
import { readTranscript, replay, writeTranscript } from './transcript.ts'

// What etcdctl 3.7 said to etcd 3.7, command by command, is what `keelson ctl` says to Keelson.
//
// ETCD=PROGRAM runs that server instead. REWRITE=1 with ETCDCTL=PROGRAM too records anew.

const { ETCD: server = 'keelson', ETCDCTL: client, REWRITE } = process.env
const folder = fileURLToPath(new URL('../../../../test/transcripts/ctl/', import.meta.url))

const files = readdirSync(folder)
t.ok(files.length > 0, 'there are transcripts')
for (const file of files) {
  test(`ctl prints what etcdctl printed in the transcript ${file}`, async (t) => {
    const recorded = readFileSync(join(folder, file), 'utf8')
    const steps = readTranscript(recorded)
    const { url } = await startLoneMember(
      t,
      server,
      join(temporaryDir(t), 'm'),
      await freeAddress(),
    )
    const endpoint = url.replace('http://', '')
    const tool = client === undefined ? ctlTool(endpoint) : etcdctlTool(t, client, endpoint)
    const said = writeTranscript(await replay(steps, tool))
    if (REWRITE === '1') writeFileSync(join(folder, file), said)
    else t.equal(said, recorded)
  })
}
