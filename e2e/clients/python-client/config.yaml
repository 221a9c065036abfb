content_type_overrides:
  application/xml: application/octet-stream
  text/plain: application/octet-stream
post_hooks: []
