# Four validators in four regions on one machine: `npm start`.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: quickstart
spec:
  # One seat in each region, with 12 of 48 votes. Any one may crash or be Byzantine (F = 15), and a block is final with the
  # signatures of any three. No bank here is in the zone EU; the payments of one that is would wait while either EU seat is
  # down. More seats share their region's votes: `npx swarm scale quickstart --replicas 7`.
  replicas: 4
  faultModel: Byzantine
  regions:
    - name: eu-west
      weight: 12
      zones: [EU]
    - name: us-east
      weight: 12
    - name: ap-south
      weight: 12
    - name: eu-north
      weight: 12
      zones: [EU]
  placement:
    surviveRegionLoss: true
  # The only seat of a region may be restarted for a new configuration: settlement waits for it, new blocks do not.
  disruption:
    allowSettlementPause: true

  consensus:
    timeoutPolicy: jacobson
    checkpointInterval: 200
    # A final block is settled once a member of every one of these regions has signed its finalization.
    coverage:
      requiredRegions: { eu-west: 1, us-east: 1, ap-south: 1, eu-north: 1 }

  genesis:
    institutions:
      - bic: QSWADEFFXXX
        name: Quickstart Bank Frankfurt
        # Banks that are paid through this one: a small bank without an account, and its own office in Boston, by its US number.
        reachableParties: [KLNBDE33XXX, USABA/011000015]
        # Two people at its desk: `npx swarm desk --as QSWADEFFXXX --person anna`. What one enters, the other approves.
        approveEntries: true
        access:
          principals:
            - { name: anna, roles: [read, enter], subjects: ["CN=anna,O=Quickstart Bank Frankfurt"] }
            - { name: ben, roles: [read, approve], subjects: ["CN=ben,O=Quickstart Bank Frankfurt"] }
      - bic: QSWBUS33XXX
        name: Quickstart Bank New York
        reachableParties: [USABA/091000019]
      - bic: QSWCSGSGXXX
        name: Quickstart Bank Singapore
        # All of its numbers in India: `*` stands for any branch.
        reachableParties: [INFSC/QSWC0*]
      - bic: QSWDSESSXXX
        name: Quickstart Bank Stockholm
      - bic: QSWZDEFFXXX
        name: Quickstart Central Bank
    # The gateway signs single payments of all banks with its own key, up to these amounts. Larger payments, and other
    # currencies, need the bank's key.
    delegate:
      # It also signs the banks' answers to instant payments, and their cancellations.
      decides: true
      limits:
        - { currency: EUR, payment: "100000.00", day: "10000000.00" }
        - { currency: USD, payment: "100000.00", day: "10000000.00" }
    # confirmInstant: an instant payment to the account is held until its bank accepts it, and times out otherwise.
    # queue: other payments from the account wait for funds instead of being rejected. The IBAN names it in statements.
    accounts:
      - { institution: QSWADEFFXXX, currency: EUR, balance: "250000000.00", perPaymentLimit: "100000000.00", perDayLimit: "2000000000.00",
          iban: DE53999000000000001978, confirmInstant: true, queue: true }
      - { institution: QSWADEFFXXX, currency: USD, balance: "100000000.00", perPaymentLimit: "100000000.00", perDayLimit: "2000000000.00",
          iban: DE93999000000000001840 }
      - { institution: QSWBUS33XXX, currency: EUR, balance: "100000000.00", perPaymentLimit: "100000000.00", perDayLimit: "2000000000.00",
          iban: DE19999000000000002978, confirmInstant: true, queue: true }
      - { institution: QSWBUS33XXX, currency: USD, balance: "250000000.00", perPaymentLimit: "100000000.00", perDayLimit: "2000000000.00",
          iban: DE59999000000000002840 }
      - { institution: QSWCSGSGXXX, currency: EUR, balance: "100000000.00", perPaymentLimit: "100000000.00", perDayLimit: "2000000000.00",
          iban: DE82999000000000003978, confirmInstant: true, queue: true }
      - { institution: QSWCSGSGXXX, currency: USD, balance: "150000000.00", perPaymentLimit: "100000000.00", perDayLimit: "2000000000.00",
          iban: DE25999000000000003840 }
      - { institution: QSWDSESSXXX, currency: EUR, balance: "150000000.00", perPaymentLimit: "100000000.00", perDayLimit: "2000000000.00",
          iban: DE48999000000000004978, confirmInstant: true, queue: true }
      - { institution: QSWDSESSXXX, currency: USD, balance: "100000000.00", perPaymentLimit: "100000000.00", perDayLimit: "2000000000.00",
          iban: DE88999000000000004840 }
      # The central bank is the funder of euros. Banks ask it for money, and it confirms up to its debit cap:
      # `npx swarm bank funding list --as QSWZDEFFXXX`.
      - { institution: QSWZDEFFXXX, currency: EUR, balance: "0.00", debitCap: "1000000000.00", funding: true }
    governance:
      threshold: 1

  gateway:
    replicas: 1

  # Every settled payment stays provable from this volume (docs/operations/archive.md).
  archive:
    destination: { pvc: {} }
    intervalSeconds: 10
    auditGigabytes: 3
