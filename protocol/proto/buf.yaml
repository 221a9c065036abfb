version: v2
lint:
  ignore:
    - google
  use:
    - STANDARD
  except:
    # Names follow the protocol; their scope makes them unique without a prefix.
    - ENUM_VALUE_PREFIX
    - ENUM_ZERO_VALUE_SUFFIX
    - RPC_REQUEST_RESPONSE_UNIQUE
    - RPC_RESPONSE_STANDARD_NAME
breaking:
  use:
    - WIRE
