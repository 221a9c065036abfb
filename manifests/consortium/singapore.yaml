# The cluster of Example Bank Singapore. See terms.yaml. Replace names and keys with your own.
apiVersion: validatorswarm.io/v1alpha1
kind: ValidatorSwarm
metadata:
  name: singapore
spec:
  image: registry.bank.example/validator-swarm:0.1.0
  site:
    chainName: consortium
    # Signs the card and governs for this bank. Keep its private key outside the cluster.
    owner: "bd8280140056524bf209602458aa414f7b977cc3ad9970ad11dc62afb032beb9"
  replicas: 1
  regions:
    - name: ap-south
      weight: 12
  # Other sites reach each seat at the address of its Service (docs/operations/site-networks.md).
  exposure:
    type: LoadBalancer
  gateway:
    replicas: 1
  genesis:
    # Only this bank: its gateway holds no other key.
    institutions:
      - bic: QSWCSGSGXXX
        name: Example Bank Singapore
        key: "bbba19f5c58f1742d9b0f231da02c573c1a9ba62d8f85a5dd1cda6030012dd7a"
        # Replace it with the bank's own authority and subject. Without `access` nobody can call for the bank.
        access:
          authorities:
            - name: ca
              certificate: |
                -----BEGIN CERTIFICATE-----
                MIHvMIGioAMCAQICAQEwBQYDK2VwMBcxFTATBgNVBAMMDFNpbmdhcG9yZSBDQTAe
                Fw0yNzAxMDUyMDMxMTJaFw0zNzAxMDIyMDMxMTJaMBcxFTATBgNVBAMMDFNpbmdh
                cG9yZSBDQTAqMAUGAytlcAMhAOa+BDsoELTw0XBIHxa+zbsNPuqi3Dz9BjNzUgqL
                sXeSoxMwETAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBAN3wi0Z9b7TO18K357S7
                4RL9V8VKSO5C3zBxM/7BBijfiV+0uy8iZzjBE36xb8HbKT+pCwXzCn9dEvcozpRo
                6AQ=
                -----END CERTIFICATE-----
          principals:
            - { name: payments, roles: [read, pay], subjects: ["CN=payments,O=Example Bank Singapore,C=SG"] }
  # Replace it with the `trail.pub` of your auditor's `swarm audit keys`. Until then the condition AuditSealed is false.
  audit:
    auditorKey: "JtZTryI/R3afEkhsflgHBTUKB+Ilb7UmGINXgNFNDzVygKkEDXFH5nPImdo10joLybBehWLM8elVcbkAESUZT/SkzDlR6VVd3UueGJzLJyhls+qGT5CF/ou4muW8SpxRgfVJlOu62rQTycM6cbwFpIeRuwQ7PwB2FwFV7pBq+5tOdCGqyhQzWAd6R+WrDOsJNGQRpBkLnzNMbCpBSWtCYBy6jdRG/aSaKpsmOpm1ZeYyQYRQIGFZOFaSddu94TOcFkJx3FHPPmYANbeMVEqYVMEDDjVcKtqMgHcSA8Nbn5lO1suKCkiEYrsaaadfRQoQuOtk6nqy5OVkckq86RJWcAYTcLONkXVFGCek68GhykcpwvNQPKAiHhVSH6K0keyTmIV8n3NP7Mx1XkZi97U1nqkjcymMQTYYOQet95p0heEA84fI1QUVk0C6pBsElnt4Ubp9EORyN5UzZQE1Bzu485bPKErPF0FcSuVMQwQtJRCj3ojJ7TWlG3hm9QKfp2GBkoxz5NKklPd8Ply9ckYaUhIZyDODLwk5hjenMwcFjBxIAyG3sfIv7HdJCqCXbHKYi8FbkqGojrVNaWEho1WqqpidB3hJTGRFE9EeKuay9WAit0hJO4hm7OdwwAw7Cro/0+Up7Pui1bd8V4MP53GzKqeYpEiMy/UiuZY5UugCd1g0qAk5IOWs+GpdZxVwBwUamNfBNrxFZhc53/ckkzKWxnwqhHc0XmVmw9m2R1y43vkRogVLbKBuPWF04ErKHVGSRQegVDCC9NCclyUZM9GKFiYLl5hP23m0KcxiwbEyrQdXRpsZJsk0dqx0nXW9Sbcv3wZhcayA5ci7rrc/Epg1GAbDTbmxe9glJBwR6/GCE8qXuKeCY+sfTUhZWQuK5bB5QYpBonLN1TnOPbtJ9ggLbkNdDBvG32mzvtkgyCSk7syTaDiAXXk7xVp43kCx25te/jkw0dTADky54VZtD1EQSwyrOBiOB1gx0EuovayjRhdzt5y9Z9BVd4kxmiFQUVO3ABIXUhWotaghnmrDf2wWG3hnZaWd/czAC2sAhvhBZJMevruzdlKlFlOm0EOU5SAPmwi2VIhje4gpVKRK/ft8sdAhn0hNUrBC1MDHwkKER0mk7UK3IsECO+tq6wBDFLI80ONiusITfesKSjEwu7HAYTADV6dz6bQU4ec4nqBWRsyAjBm4N6dgIQy7sIOTBREjaSWaRpcozem2s3Ui7VuRxkJLEXuECrdUAGed8uQPabZ0SUNjxowA8MttZ1YkGWQ4GpHE+akoGwmC87lZZ1eJy6N3oei2daun2PSHzkOUHNpRq+lt1jmkaaFo8Hd574I5jMJ6h+ZxuneP9wx1AoMXePeS+AIBaHS4XuyU1IG51EGz6GZHNmxp7zE+fXeMyuVa6GAISRbJQxxS8dYDe2lu5scRMgsYVVNn6ywE3nSGHpVFDSpU8He8myxh5mNOrIyYdiprz3NtdwAg7oQJKAu36xZlwve6ZWhLatqQK+SYkQkFebebRfQlBbRs8VO/z2fI3MUuH1Wt3GgzNMEUrVVphv/v+QKyNAh9ev1+/idGNZSWePjDmotAQenjiAP8Wy+wwU1cpbKZBH7ddWIDPwLnPg=="
