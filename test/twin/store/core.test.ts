import { testShortForms } from '../short-forms.ts'
import { LEASES } from './leases.ts'
import { FULL_DISKS } from './disks.ts'

testShortForms(LEASES)
testShortForms(FULL_DISKS)
