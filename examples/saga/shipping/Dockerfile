FROM node:22-slim
WORKDIR /app
COPY package.json main.js ./
RUN npm install
CMD ["node", "main.js"]
