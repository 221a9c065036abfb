# Four banks with a cluster and a quarter of the votes each, so none can manipulate or stop settlement alone. Payments
# private to the EU wait while Frankfurt or Stockholm is down as a whole: a zone needs four banks to tolerate that.
#
# This is no Kubernetes object, but the input of `swarm site found` (docs/operations/sites.md).
chainName: consortium
# Any three of the sites' owners can create money, and admit or expel a site.
governance:
  threshold: 3
consensus:
  coverage:
    # Requiring a region would pause settlement while its only seat restarts.
    requiredRegions: {}
# confirmInstant: an instant payment to the account is held until its bank accepts it, and times out otherwise.
# queue: other payments from the account wait for funds instead of being rejected. The IBAN names it in statements.
accounts:
  - { institution: QSWADEFFXXX, currency: EUR, balance: "100000000.00", perDayLimit: "1000000000.00",
      iban: DE53999000000000001978, confirmInstant: true, queue: true }
  - { institution: QSWDSESSXXX, currency: EUR, balance: "100000000.00", perDayLimit: "1000000000.00",
      iban: DE48999000000000004978, confirmInstant: true, queue: true }
  - { institution: QSWBUS33XXX, currency: EUR, balance: "100000000.00", perDayLimit: "1000000000.00",
      iban: DE19999000000000002978, confirmInstant: true, queue: true }
  - { institution: QSWCSGSGXXX, currency: EUR, balance: "100000000.00", perDayLimit: "1000000000.00",
      iban: DE82999000000000003978, confirmInstant: true, queue: true }
