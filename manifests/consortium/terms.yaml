# Four banks with a cluster and a quarter of the votes each, so none can manipulate or stop settlement alone. Payments
# private to the EU wait while Frankfurt or Stockholm is down as a whole: a zone needs four banks to tolerate that.
#
# This is no Kubernetes object, but the input of `swarm found` (docs/operations/sites.md).
chainName: consortium
# Any three of the sites' owners can create money, and admit or expel a site.
governance:
  threshold: 3
consensus:
  coverage:
    # Requiring a region would pause settlement while its only seat restarts.
    requiredRegions: {}
accounts:
  - { institution: QSWADEFFXXX, currency: EUR, balance: "100000000.00", dayLimit: "1000000000.00" }
  - { institution: QSWDSESSXXX, currency: EUR, balance: "100000000.00", dayLimit: "1000000000.00" }
  - { institution: QSWBUS33XXX, currency: EUR, balance: "100000000.00", dayLimit: "1000000000.00" }
  - { institution: QSWCSGSGXXX, currency: EUR, balance: "100000000.00", dayLimit: "1000000000.00" }
