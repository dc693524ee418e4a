# Preserve the history, in case somebody compacts it.
# 先把歷史保住，以防有人壓縮。
COPY=$NAME-$(date +%Y%m%d-%H%M%S).db
etcdctl --endpoints $ME endpoint status && etcdctl --endpoints $ME --command-timeout 5m snapshot save $COPY

# List the deleted prices, and then write them back.
# 列出被刪的價格，再把它們寫回去。
PREFIX=/shop/prices/
undelete --endpoints $ME --prefix "${PREFIX?}"
undelete --endpoints $ME --prefix "${PREFIX?}" --write
